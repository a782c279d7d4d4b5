#include "cluster/tree/compact_row.hpp"

#include <array>
#include <limits>
#include <stdexcept>
#include <type_traits>

#include "cluster/tree/node_row.hpp"

namespace troupe::tree {

namespace {

constexpr char with_data = '\x80';
constexpr char with_null_data = '\x81';

constexpr unsigned digit_bits = 7;
constexpr unsigned more_digits = 1U << digit_bits;

std::uint64_t distance(std::int64_t from, std::int64_t to) {
  return static_cast<std::uint64_t>(to) - static_cast<std::uint64_t>(from);
}

/// All that stands before the name.
class head_writer {
 public:
  explicit head_writer(char first) { bytes_[size_++] = first; }

  template <class T>
  void put(T number) {
    auto rest = static_cast<std::make_unsigned_t<T>>(number);
    for (; rest >= more_digits; rest >>= digit_bits) bytes_[size_++] = static_cast<char>(rest | more_digits);
    bytes_[size_++] = static_cast<char>(rest);
  }
  std::string_view bytes() const { return {bytes_.data(), size_}; }

 private:
  static constexpr std::size_t numbers = 12;
  static constexpr std::size_t most_digits = 10;

  std::array<char, 1 + numbers * most_digits> bytes_{};
  std::size_t size_ = 0;
};

class row_reader {
 public:
  explicit row_reader(std::string_view bytes) : rest_(bytes) {}

  template <class T>
  T take() {
    constexpr auto most = std::numeric_limits<std::make_unsigned_t<T>>::max();
    constexpr unsigned bits = std::numeric_limits<std::make_unsigned_t<T>>::digits;
    std::uint64_t number = 0;
    // Unrolled, the shifts are constant and only the last digit needs the check of its size.
#pragma GCC unroll 10
    for (unsigned shift = 0; shift < bits; shift += digit_bits) {
      if (rest_.empty()) break;
      const auto byte = static_cast<unsigned char>(rest_.front());
      rest_.remove_prefix(1);
      const std::uint64_t digit = byte % more_digits;
      if (digit > most >> shift) break;
      number |= digit << shift;
      if (byte < more_digits) return static_cast<T>(number);
    }
    refuse("a number that is cut off or too large");
  }
  std::int64_t take_after(std::int64_t from) {
    return static_cast<std::int64_t>(static_cast<std::uint64_t>(from) + take<std::uint64_t>());
  }
  std::string_view take_text() {
    const auto size = take<std::uint32_t>();
    if (size > rest_.size()) refuse("a name that is longer than its row");
    const auto text = rest_.substr(0, size);
    rest_.remove_prefix(size);
    return text;
  }
  std::string_view rest() const { return rest_; }

  [[noreturn]] static void refuse(const char* what) { throw std::runtime_error(std::string("malformed: ") + what); }

 private:
  std::string_view rest_;
};

}  // namespace

std::string compact_row_of(const node_row& row) {
  head_writer head(row.data.data() == nullptr ? with_null_data : with_data);
  head.put(row.parent);
  head.put(row.acl);
  head.put(row.czxid);
  head.put(distance(row.czxid, row.mzxid));
  head.put(distance(row.czxid, row.pzxid));
  head.put(row.ctime_ms);
  head.put(distance(row.ctime_ms, row.mtime_ms));
  head.put(row.version);
  head.put(row.creates);
  head.put(row.aversion);
  head.put(row.owner);
  head.put(row.name.size());

  std::string out;
  out.reserve(head.bytes().size() + row.name.size() + row.data.size());
  out.append(head.bytes()).append(row.name).append(row.data);
  return out;
}

[[gnu::flatten]] std::optional<node_row> read_compact_row(std::string_view value) {
  if (!value.starts_with(with_data) && !value.starts_with(with_null_data)) return {};
  row_reader in(value.substr(1));
  node_row row;
  row.parent = in.take<std::uint64_t>();
  row.acl = in.take<std::uint32_t>();
  row.czxid = in.take<zxid_t>();
  row.mzxid = in.take_after(row.czxid);
  row.pzxid = in.take_after(row.czxid);
  row.ctime_ms = in.take<std::int64_t>();
  row.mtime_ms = in.take_after(row.ctime_ms);
  row.version = in.take<std::int32_t>();
  row.creates = in.take<std::int32_t>();
  row.aversion = in.take<std::int32_t>();
  row.owner = in.take<session_id>();
  row.name = in.take_text();

  if (value.starts_with(with_data))
    row.data = in.rest();
  else if (!in.rest().empty())
    row_reader::refuse("bytes behind data that are null");
  return row;
}

}  // namespace troupe::tree
