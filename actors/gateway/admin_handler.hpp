#pragma once
/// Answers four-letter words on the client port, and the HTTP port's queries about connections. It gathers the reports;
/// actors/admin prints them.
///
/// A msg::report about connections goes from the first gateway to each of the others in turn, and back each time.

#include <cstddef>
#include <string>
#include <string_view>

#include "actors/admin/four_letter_words.hpp"
#include "actors/gateway/connection_manager.hpp"
#include "actors/gateway/descriptor_count.hpp"

namespace troupe::gateway {

class admin_handler {
 public:
  admin_handler(port_context& port, gateway_group& group, request_batcher& batcher, connection_manager& connections)
      : port_(port), group_(group), batcher_(batcher), connections_(connections) {}

  /// `bytes` begin with the word. Returns how many of them are consumed: none while the word's argument is incomplete.
  std::size_t on_word(connection&, const admin::four_letter_word&, std::string_view bytes);
  void on_report(boxed<msg::report>);

 private:
  void answer_word(connection&, const admin::four_letter_word&, std::string_view argument);
  void answer_locally(admin::report&);
  void finish(boxed<msg::report>);
  void print_and_close(connection&, const admin::four_letter_word&, admin::report&);
  void send_and_close(connection&, std::string text);

  port_context& port_;
  gateway_group& group_;
  request_batcher& batcher_;
  connection_manager& connections_;
  descriptor_count descriptors_;
};

}  // namespace troupe::gateway
