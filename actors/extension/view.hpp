#pragma once
/// A view: a custom actor that derives its state from a subtree, and is never behind the client that asks it. abstract_view.hpp
/// describes the functions to override.

#include <memory>
#include <stdexcept>
#include <string>
#include <type_traits>
#include <utility>

#include "actors/extension/abstract_view.hpp"
#include "actors/extension/questions.hpp"

namespace troupe {

class view : public abstract_view {
 public:
  explicit view(std::string subtree) : subtree_(std::move(subtree)) {}

  std::string subtree() const final { return subtree_; }
  /// Answers the typed questions of `on`. A view with another format overrides it.
  std::string answer(const asked& question) override { return questions_.answer_exact(question); }
  /// If so, the node passes each question through exact_json.hpp.
  bool has_typed_questions() const { return !questions_.known_.empty(); }

 protected:
  /// For the constructor. The handler is as for questions::on.
  template <class Question, class Handler>
  void on(Handler handle) {
    questions_.on<Question>(std::move(handle));
  }

 private:
  std::string subtree_;
  questions questions_;
};

/// Registers a type for the key `actors`. The constructor of `View` takes a `const node_actor_setup&`, or nothing.
template <class View>
void add_view(plugin_registry& registry, const std::string& type_name) {
  auto* views = dynamic_cast<view_registry*>(&registry);
  if (views == nullptr)
    throw std::invalid_argument("'" + type_name + "' is a view, which this release cannot run; upgrade the node first");
  views->add_view(type_name, []([[maybe_unused]] const node_actor_setup& setup) -> std::unique_ptr<abstract_view> {
    if constexpr (std::is_constructible_v<View, const node_actor_setup&>)
      return std::make_unique<View>(setup);
    else
      return std::make_unique<View>();
  });
}

}  // namespace troupe
