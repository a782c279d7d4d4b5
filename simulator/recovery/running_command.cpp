#include "simulator/recovery/running_command.hpp"

#include "persistence/directory/set_aside.hpp"

namespace troupe::sim {

running_command::running_command(world& w, ensemble& e, ordered_nodes& orders, node_id self, std::uint64_t seed,
                                 std::function<void(running_command&)> body)
    : machine(w, seed),
      world_(w),
      nodes_(e),
      orders_(orders),
      self_(self),
      chance_(seed, "running command"),
      data_(orders.attach(machine, self)),
      due_ms_(w.now_ms() + chance_.one_of({0, 0, 300})),
      process_([this, body = std::move(body)] { run(body); }) {
  machine.pass_time = [this](std::int64_t ms) { sleep(ms); };
}

void running_command::move_to_stranger(const std::shared_ptr<const disk::image>& files, bool has_running_node) {
  data_ = "stranger";
  stranger_ = &machine.mount_copy(data_, files);
  machine.attach(data_, *stranger_);
  stranger_runs_ = has_running_node;
}

void running_command::run(const std::function<void(running_command&)>& body) try {
  body(*this);
} catch (const std::runtime_error& e) {
  if (world_.broken()) throw *world_.broken();
  error_ = e.what();
  has_found_quorum_ = dynamic_cast<const backup::quorum_serves*>(&e) != nullptr;
  machine.warn(error_);
}

void running_command::sleep(std::int64_t ms) {
  due_ms_ = world_.now_ms() + ms;
  process_.suspend();
}

const backup::announced_replacement& running_command::plan(const backup::replacement_request& request,
                                                           backup::restore_request moment) {
  constexpr std::int64_t timeout_ms = 20'000;
  const bool runs = operation_.emplace(machine, *this, request, timeout_ms).survey().runs;
  const auto& made = operation_->plan(std::move(moment));
  const bool restores = request.kind == backup::replacement_kind::restore;
  announced = {restores ? made.restored.point.zxid : made.zxid(), made.members.members, runs};
  return made;
}

void running_command::execute() {
  acts_ = true;
  operation_.value().execute();
}

std::vector<running_command::answer> running_command::exchange(const std::vector<call>& calls) {
  std::vector<answer> answers;
  answers.reserve(calls.size());
  for (const auto& one : calls) {
    if (chance_.one_in(3)) sleep(0);
    answers.push_back(reaches(one.order.to) ? orders_.ask(one.order) : answer{.problem = "cut off"});
  }
  return answers;
}

backup::local_node running_command::here() const {
  return {self_, data_, {nodes_.at(self_).file.members}, nodes_.config_of(self_).peer_address};
}

bool running_command::runs_here() const { return stranger_ != nullptr ? stranger_runs_ : nodes_.at(self_).up; }

void running_command::while_paused(const std::function<void(const backup::ordered_directory&)>& work) {
  if (stranger_ != nullptr) {
    auto& files = stranger_->medium();
    const auto replace = [&](const backup::ordered_directory::writer& write) {
      return persistence::replace_data(
          data_, [&](const auto& staged) { write(staged, files, backup::no_progress); }, files);
    };
    return work({data_, here().listed, replace});
  }
  auto& own = nodes_.at(self_);
  if (!std::exchange(own.in_service, false)) throw std::runtime_error("another recovery or restore is in progress");
  const std::shared_ptr<node> pause(&own, [](node* paused) { paused->in_service = true; });
  work(orders_.take(machine, self_, announced));
}

}  // namespace troupe::sim
