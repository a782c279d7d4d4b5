/// LMDB's list of free pages, as it stands in the file (persistence/lmdb/free_pages). Whatever stands there, the answer comes after
/// no more was read than the file has; and a list that is whole is taken at its word, page by page.
///
/// The input: modes, with how many pages are missing behind the file's end; then the file as it is, or lists of pages (where
/// each stands, its first page, how many), and behind them bytes of the file to be changed: where, and how.

#include "persistence/lmdb/free_pages.hpp"

#include <algorithm>
#include <set>
#include <vector>

#include "tests/fuzz/fuzz.hpp"

namespace {

using namespace troupe;
using fuzz::put;

// The smallest pages that have room for what LMDB writes into the first two.
constexpr std::size_t page_size = 160, header_bytes = 16, pages = 48;
constexpr std::uint16_t branch = 1, leaf = 2, overflow = 4, elsewhere = 1;

struct pages_file final : persistence::file {
  std::size_t size() const override { return bytes.size(); }
  std::string read_at(std::size_t size, std::size_t offset) const override {
    asked += size;
    return offset < bytes.size() ? bytes.substr(offset, size) : std::string();
  }
  void write_at(std::string_view, std::size_t) override {}
  void sync() override {}

  std::string bytes;
  mutable std::size_t asked = 0;
};

/// Writes such a list: leaves, a branch above them, and what is too long for a leaf in pages of its own.
class list_writer {
 public:
  void add(const std::vector<std::uint64_t>& numbers, bool apart) {
    std::string value(8 * (numbers.size() + 1), '\0');
    put<std::uint64_t>(value, 0, numbers.size());
    for (std::size_t i = 0; i < numbers.size(); ++i) put(value, 8 * (i + 1), numbers[i]);
    auto size = static_cast<std::uint32_t>(value.size());
    if (apart) {
      auto at = new_page(overflow, header_bytes + value.size());
      bytes_.replace(at * page_size + header_bytes, value.size(), value);
      value.assign(8, '\0');
      put(value, 0, at);
    }
    if (leaves_.empty() || !place(leaves_.back(), size, apart ? elsewhere : 0, value)) {
      leaves_.push_back(new_page(leaf));
      place(leaves_.back(), size, apart ? elsewhere : 0, value);
    }
  }

  std::string finish() {
    auto root = leaves_.empty() ? ~std::uint64_t{0} : leaves_.front();
    if (leaves_.size() > 1) {
      root = new_page(branch);
      for (auto l : leaves_) place(root, static_cast<std::uint32_t>(l), 0, {});
    }
    put(bytes_, header_bytes + 64, root), put<std::uint64_t>(bytes_, header_bytes + 128, 1);
    return std::move(bytes_);
  }

 private:
  std::uint64_t new_page(std::uint16_t flags, std::size_t size = page_size) {
    auto number = next_;
    next_ += (size + page_size - 1) / page_size;
    FUZZ_CHECK(next_ <= pages);
    auto at = number * page_size;
    put(bytes_, at, number), put(bytes_, at + 10, flags);
    put<std::uint16_t>(bytes_, at + 12, header_bytes), put<std::uint16_t>(bytes_, at + 14, page_size);
    return number;
  }

  /// A node: in front where it begins, at the end what it is. False if the page is full.
  bool place(std::uint64_t page, std::uint32_t low, std::uint16_t flags, std::string_view value) {
    auto start = page * page_size;
    std::uint16_t lower, upper;
    std::memcpy(&lower, &bytes_[start + 12], 2), std::memcpy(&upper, &bytes_[start + 14], 2);
    if (lower + 2 + 8 + value.size() > upper) return false;
    upper = static_cast<std::uint16_t>(upper - 8 - value.size());
    put(bytes_, start + upper, low), put(bytes_, start + upper + 4, flags);
    bytes_.replace(start + upper + 8, value.size(), value);
    put(bytes_, start + lower, upper);
    put(bytes_, start + 12, static_cast<std::uint16_t>(lower + 2)), put(bytes_, start + 14, upper);
    return true;
  }

  std::string bytes_ = std::string(pages * page_size, '\0');
  std::uint64_t next_ = 2;
  std::vector<std::uint64_t> leaves_;
};

std::string lists(fuzz::input& in, std::set<std::uint64_t>& named) {
  list_writer w;
  for (auto n = in.u8() % 12; n; --n) {
    auto packed = in.u8();
    std::uint64_t first = pages - 8 + in.u8() % 32;
    std::vector<std::uint64_t> numbers;
    for (auto i = first; i < first + packed % 32; ++i)
      if (named.insert(i).second) numbers.push_back(i);
    w.add(numbers, packed & 0x80 || numbers.size() > 10);
  }
  return w.finish();
}

void fuzz_one(std::string_view bytes) {
  fuzz::input in(bytes);
  auto modes = in.u8();
  pages_file f;
  std::set<std::uint64_t> named;
  f.bytes = modes & 1 ? std::string(in.rest()) : lists(in, named);
  const bool whole = !(modes & 1) && in.empty();
  while (!in.empty()) {
    auto at = in.u16() % f.bytes.size();
    f.bytes[at] = static_cast<char>(f.bytes[at] ^ in.u8());
  }
  const std::uint64_t from = f.bytes.size() / page_size, to = from + 1 + (modes >> 3);
  bool free = persistence::pages_are_free(f, page_size, from, to);
  FUZZ_CHECK(f.asked <= f.bytes.size() + 2 * page_size);
  if (!whole) return;
  bool right = true;
  for (auto i = from; i < to; ++i) right &= named.contains(i);
  FUZZ_CHECK(free == right);
}

}  // namespace

TROUPE_FUZZER(free_pages);
