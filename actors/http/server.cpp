#include "actors/http/server.hpp"

#include <spdlog/spdlog.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <future>
#include <iterator>
#include <nlohmann/json.hpp>
#include <stdexcept>
#include <thread>
#include <vector>

#include "actors/admin/admin_commands.hpp"
#include "actors/admin/prometheus.hpp"
#include "actors/http/browser_guard.hpp"
#include "actors/http/console_api.hpp"
#include "actors/http/console_files.hpp"
#include "actors/http/node_query.hpp"
#include "actors/http/own_client.hpp"
#include "actors/http/signed_in.hpp"
#include "actors/http/task_queue.hpp"
#include "actors/http/web.hpp"
#include "actors/io/socket.hpp"
#include "base/base64.hpp"

namespace troupe::http {

namespace {

using handled = httplib::Server::HandlerResponse;

/// Each connection has one, also those that a browser opens in advance, up to six, and says nothing on.
constexpr std::size_t thread_count = 16;
/// The console's questions may wait for seconds, for a leader for instance: probes and Prometheus must find a thread meanwhile.
constexpr std::size_t most_console_questions = 8;
constexpr int patience_s = 5;  ///< for a caller to say or take the next piece
constexpr int listen_backlog = 64;
constexpr auto loop_patience = std::chrono::seconds(3);
constexpr const char* json_type = "application/json";
/// The same to a browser, but httplib does not compress it: that takes seconds for a megabyte of a znode's data.
constexpr const char* plain_json_type = "application/json; charset=utf-8";
constexpr const char* text_type = "text/plain; charset=utf-8";
const std::string commands_prefix = "/commands/", api_prefix = "/console/api/";

bool is_loopback(const std::string& host) { return host.starts_with("127.") || host == "::1" || host == "localhost"; }

/// Those by which the others of the ensemble and its clients call this node.
std::vector<std::string> names_of(const node_config& config) {
  auto names = config.http_names;
  names.push_back(config.http_address);
  names.push_back(config.client_address);
  for (const auto& m : config.members) names.push_back(m.address.host);
  std::array<char, 256> host{};
  if (::gethostname(host.data(), host.size() - 1) == 0) names.emplace_back(host.data());
  return names;
}

/// As ACLs name it: a socket for both families says ::ffff:10.0.0.1 of an IPv4 address.
std::string address_of(const httplib::Request& request) {
  const std::string mapped = "::ffff:";
  const auto& said = request.remote_addr;
  return said.starts_with(mapped) && said.find('.') != std::string::npos ? said.substr(mapped.size()) : said;
}

std::string digest_of(const httplib::Request& request) {
  const std::string basic = "Basic ", header = request.get_header_value("Authorization");
  if (!header.starts_with(basic)) return {};
  return from_base64(header.substr(basic.size())).value_or("");
}

std::size_t open_descriptors() {
  std::error_code failed;
  const std::filesystem::directory_iterator first("/proc/self/fd", failed);
  return failed ? 0 : static_cast<std::size_t>(std::distance(first, std::filesystem::directory_iterator()));
}

std::string command_list() {
  std::string page = "<!doctype html><title>Commands</title>\n";
  for (const auto& name : admin::command_names())
    page += "<a href=\"/commands/" + name + "\">" + name + "</a>\n<br/>\n";
  return page;
}

std::string events_json(const node_config& config, const std::vector<recent_event>& events) {
  auto list = nlohmann::ordered_json::array();
  for (const auto& one : events) {
    const char* kind = one.what == recent_event::kind::node           ? "node"
                       : one.what == recent_event::kind::slow_request ? "slow-request"
                                                                      : "session";
    list.push_back({{"at_ms", one.at_ms},
                    {"kind", kind},
                    {"session", fmt::format("{:#x}", static_cast<std::uint64_t>(one.session))},
                    {"text", one.text}});
  }
  const nlohmann::ordered_json answer = {{"node", config.id}, {"events", std::move(list)}};
  return answer.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace);
}

/// As clients and logs print it: 0x... or decimal.
std::optional<session_id> session_of(const std::string& text) {
  errno = 0;
  char* end = nullptr;
  const auto id = std::strtoull(text.c_str(), &end, text.starts_with("0x") ? 16 : 10);
  if (text.empty() || *end != '\0' || errno != 0) return std::nullopt;
  return static_cast<session_id>(id);
}

class too_busy : public std::runtime_error {
 public:
  too_busy() : std::runtime_error("the console has too many questions under way at this node: try again") {}
};

/// Counts as long as it lives.
class console_question {
 public:
  explicit console_question(std::atomic<std::size_t>& under_way) : under_way_(under_way) {
    if (++under_way_ <= most_console_questions) return;
    --under_way_;
    throw too_busy();
  }
  ~console_question() { --under_way_; }
  console_question(const console_question&) = delete;
  console_question& operator=(const console_question&) = delete;

 private:
  std::atomic<std::size_t>& under_way_;
};

}  // namespace

bool has_console(const node_config& config) { return config.console.value_or(is_loopback(config.http_address)); }

struct server::impl {
  explicit impl(const node_config& c) : config(c), guard(names_of(c)) {}

  void serve_at(io::descriptor socket) {
    const auto& web = webs.emplace_back(make_web(source_of(config), std::move(socket)));
    web->set_keep_alive_max_count(1);  // one that is kept open would keep a thread
    web->set_read_timeout(patience_s);
    web->set_write_timeout(patience_s);
    web->set_idle_interval(1);
    web->set_payload_max_length(config.max_request_bytes);
    web->new_task_queue = [this] {
      return new task_queue(thread_count, [this] {
        if (sessions) sessions->tidy();
      });
    };
    web->set_pre_routing_handler([this](const httplib::Request& request, httplib::Response& response) {
      return answer(request, response) ? handled::Handled : handled::Unhandled;
    });
    web->Post(api_prefix + "(create|set|delete)",
              [this](const httplib::Request& request, httplib::Response& response) { change(request, response); });
    web->set_exception_handler([this](const httplib::Request&, httplib::Response& response, std::exception_ptr failed) {
      try {
        std::rethrow_exception(failed);
      } catch (const wrong_credentials& e) {
        fail(response, 403, e.what());
      } catch (const too_busy& e) {
        fail(response, 503, e.what());
      } catch (const no_answer& e) {
        const bool serves = of_node.stats->role != node_stats::role_is::looking;
        fail(response, 503,
             serves ? e.what() : "this node has no leader: it serves nobody until a majority of the voters run");
      } catch (const std::exception& e) {
        fail(response, 500, e.what());
      }
    });
    web->set_error_handler([this](const httplib::Request&, httplib::Response& response) {
      if (response.body.empty()) fail(response, response.status, words_for_status(response.status));
    });
  }

  /// Of what the library refuses by itself.
  std::string words_for_status(int status) const {
    if (status == 413) return fmt::format("that is too large: a request may have {} bytes", config.max_request_bytes);
    if (status == 414) return "the address is too long";
    if (status == 404) return "there is nothing here: GET /metrics, /healthz, /readyz, /commands, or / for the console";
    return "this is no request of HTTP that the node understands";
  }

  certificate_source source_of(const node_config& c) {
    if (!c.http_tls) return {};
    return [this] { return of_node.certificates->context(); };
  }

  static void fail(httplib::Response& response, int status, const std::string& why) {
    response.status = status;
    const nlohmann::json text = {{"error", why}};
    response.set_content(text.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace), json_type);
  }

  admin::node_view view() const {
    return {of_node.settings, *of_node.stats, io::io_thread::clock_us() / 1000, open_descriptors()};
  }

  admin::command_context command_context() const {
    const auto ask = [this](admin::query what) {
      return query_node(admin::is_for_gateways(what) ? of_node.gateway : of_node.commit, what);
    };
    return {view(), config.id, ask, [this](std::int64_t mask) { of_node.stats->trace_mask = mask; }};
  }

  console_context context() const {
    return {config, view(), of_node.gateway, of_node.actor_gateway, of_node.commit, of_node.log_writer};
  }

  /// Everything but what changes the tree. False: that, or nothing that is here.
  bool answer(const httplib::Request& request, httplib::Response& response) {
    protect(response);
    const auto& path = request.path;
    const bool reads = request.method == "GET" || request.method == "HEAD";
    if (reads && probes_and_numbers(path, response)) return true;
    const bool changes =
        !reads || (path.starts_with(commands_prefix) && admin::changes_state(path.substr(commands_prefix.size())));
    const request_origin from{request.get_header_value("Host"), request.get_header_value("Origin"),
                              request.get_header_value("Sec-Fetch-Site")};
    const auto why_not = guard.refusal(from, changes ? browser_guard::wish::change : browser_guard::wish::read);
    if (!why_not.empty()) return fail(response, 403, why_not), true;
    if (!reads) return false;
    if (path == "/commands" || path == "/commands/") return response.set_content(command_list(), "text/html"), true;
    if (path.starts_with(commands_prefix)) {
      const auto done = admin::run_command(path.substr(commands_prefix.size()), request.get_param_value("traceMask"),
                                           command_context());
      response.status = done.status;
      return response.set_content(done.json, json_type), true;
    }
    if (path == "/why") return why(request, response), true;
    return console(request, response);
  }

  /// For programs that call by whatever name, and that tell nothing of what is in the tree.
  bool probes_and_numbers(const std::string& path, httplib::Response& response) {
    if (path == "/metrics") {
      response.set_content(admin::prometheus_text(view()), admin::prometheus_content_type);
    } else if (path == "/healthz") {
      const bool lives = loops_turn();
      response.status = lives ? 200 : 503;
      response.set_content(lives ? "ok\n" : "a thread that serves clients does not answer\n", text_type);
    } else if (path == "/readyz") {
      const bool serves = of_node.stats->role != node_stats::role_is::looking;
      response.status = serves ? 200 : 503;
      response.set_content(serves ? "ok\n" : "it has no leader: it serves nobody\n", text_type);
    } else {
      return false;
    }
    return true;
  }

  bool loops_turn() const {
    const auto deadline = std::chrono::steady_clock::now() + loop_patience;
    std::vector<std::future<void>> turns;
    for (auto* loop : of_node.loops) {
      auto turned = std::make_shared<std::promise<void>>();
      turns.push_back(turned->get_future());
      loop->post([turned] { turned->set_value(); });
    }
    return std::all_of(turns.begin(), turns.end(),
                       [&](const auto& one) { return one.wait_until(deadline) == std::future_status::ready; });
  }

  void why(const httplib::Request& request, httplib::Response& response) {
    const auto& events = of_node.stats->events;
    if (request.has_param("slow")) return response.set_content(events_json(config, events.slow_requests()), json_type);
    if (request.has_param("lately")) return response.set_content(events_json(config, events.lately()), json_type);
    const auto given = request.get_param_value("session");
    const auto session = session_of(given);
    if (!session)
      return fail(response, 400,
                  fmt::format("'{}' is no session: say /why?session=0x..., /why?slow or /why?lately", given));
    response.set_content(events_json(config, events.of(*session)), json_type);
  }

  // ---- the console

  bool console(const httplib::Request& request, httplib::Response& response) {
    if (!has_console(config)) {
      if (request.path != "/" && !request.path.starts_with("/console")) return false;
      fail(response, 403, "the console is only served on loopback, unless the configuration says console = true");
      return true;
    }
    if (const auto* file = console_file(request.path)) {
      response.set_content(file->content.data(), file->content.size(), file->type);
      return true;
    }
    if (!request.path.starts_with(api_prefix)) return false;
    const console_question counted(console_questions);
    const auto found = api.read(console_request_of(request), context());
    if (!found) return false;
    give(response, *found);
    return true;
  }

  void change(const httplib::Request& request, httplib::Response& response) {
    if (!has_console(config)) return fail(response, 403, "this node serves no console");
    const console_question counted(console_questions);
    if (const auto done = api.change(console_request_of(request))) give(response, *done);
  }

  static void give(httplib::Response& response, const console_answer& answer) {
    response.status = answer.status;
    response.set_content(answer.json, plain_json_type);
  }

  static console_request console_request_of(const httplib::Request& request) {
    return {request.path.substr(api_prefix.size()),
            [&](const char* name) { return request.get_param_value(name); },
            request.body,
            {address_of(request), digest_of(request), certificate_of(request)}};
  }

  /// Nothing from outside, nobody around it, nothing that a browser takes for something else.
  static void protect(httplib::Response& response) {
    response.set_header("Content-Security-Policy",
                        "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self'; "
                        "base-uri 'none'; form-action 'none'; frame-ancestors 'none'");
    response.set_header("X-Content-Type-Options", "nosniff");
    response.set_header("Referrer-Policy", "no-referrer");
    response.set_header("Cache-Control", "no-store");
  }

  const node_config config;
  const browser_guard guard;
  server::node of_node{};
  std::unique_ptr<signed_in> sessions;
  console_api api{sessions};
  std::atomic<std::size_t> console_questions{0};
  std::vector<std::unique_ptr<httplib::Server>> webs;  ///< one for each socket
  std::vector<std::thread> listeners;
  std::atomic<std::size_t> ended{0};
};

server::server(const node_config& config) : impl_(std::make_unique<impl>(config)) {
  auto port = io::listen_on(config.http_address, config.http_port, listen_backlog);
  if (port.several.empty()) impl_->serve_at(std::move(port.fd));
  for (auto& socket : port.several) impl_->serve_at(std::move(socket));
  spdlog::info(fmt::format("listening for {} at {}{}", config.http_tls ? "HTTPS" : "HTTP",
                           endpoint{config.http_address, config.http_port}.text(),
                           has_console(config) ? ", with the console" : ""));
}

void server::start(node of_node) {
  impl_->of_node = std::move(of_node);
  impl_->sessions = std::make_unique<signed_in>(impl_->of_node.gateway);
  for (auto& web : impl_->webs) {
    impl_->listeners.emplace_back([this, &web] {
      web->listen_after_bind();
      ++impl_->ended;
    });
  }
}

server::~server() {
  while (impl_->ended < impl_->listeners.size()) {  // they may not have begun
    for (auto& web : impl_->webs) web->stop();
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
  for (auto& one : impl_->listeners) one.join();
}

}  // namespace troupe::http
