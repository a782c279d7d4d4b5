#include "persistence/backup/repository/base_names.hpp"

#include <algorithm>

#include "base/hex.hpp"

namespace troupe::backup {

namespace {

constexpr std::string_view plain_form = "########-################";
/// The underscore sorts after the dot of the plain name's files.
constexpr std::string_view suffixed_form = "########-################_################";
/// A suffix begins with a counter, so that a later backup of the same transaction is the newer one.
constexpr std::size_t generation_digits = 4;
constexpr std::size_t suffix_digits = suffixed_form.size() - plain_form.size() - 1;

bool has_form(std::string_view name, std::string_view form) {
  return std::ranges::equal(name, form, [](char found, char wanted) {
    return wanted == '#' ? (found >= '0' && found <= '9') || (found >= 'a' && found <= 'f') : found == wanted;
  });
}

std::uint64_t generation_of(const manifest* base) {
  if (base == nullptr || base->name == plain_name_of(base->name)) return 0;
  return parse_hex_digits(without_series(base->name).substr(plain_form.size() + 1, generation_digits)).value();
}

}  // namespace

bool is_backup_name(std::string_view file, std::string_view extension) {
  if (!file.ends_with(extension)) return false;
  file.remove_suffix(extension.size());
  file = without_series(file);
  return has_form(file, plain_form) || has_form(file, suffixed_form);
}

std::string_view plain_name_of(std::string_view name) {
  return name.substr(0, name.size() - without_series(name).size() + plain_form.size());
}

zxid_t last_zxid_in_name(std::string_view name) {
  const auto digits = without_series(plain_name_of(name)).substr(plain_form.find('-') + 1);
  return static_cast<zxid_t>(parse_hex_digits(digits).value_or(0));
}

const manifest* find_same_moment(const contents& all, std::string_view plain_name) {
  const auto found = std::find_if(all.bases.rbegin(), all.bases.rend(),
                                  [&](const manifest& base) { return base.name.starts_with(plain_name); });
  return found == all.bases.rend() ? nullptr : &*found;
}

std::string claim_for(const manifest& base) {
  // Equal files share a claim, so that a retry gets the plain name. Encrypted files never are equal, and are told apart by their
  // node, time and size, which keeps names reproducible.
  auto described = base;
  described.sha256.clear();
  const auto token = derived_id(base.key.empty() ? base.sha256 : to_json(described));
  return base.name + "_" + to_hex_digits(token, suffix_digits) + ".claim";
}

std::string claimed_name(const std::string& claim, const contents& all) {
  std::string plain(plain_name_of(claim));
  const auto* same = find_same_moment(all, plain);
  const bool is_usable = same != nullptr && !all.corrupted.contains(same->file_name());
  const bool has_rival =
      std::ranges::any_of(all.claims, [&](const auto& other) { return other != claim && other.starts_with(plain); });
  // Before the newest backup, pruning may have removed a rival's claim.
  const bool is_overtaken = !all.bases.empty() && all.bases.back().name > plain;
  if (!is_usable && !has_rival && !is_overtaken) return plain;
  return plain + "_" + to_hex_digits(std::min<std::uint64_t>(generation_of(same) + 1, 0xffff), generation_digits) +
         claim.substr(plain.size() + 1, suffix_digits - generation_digits);
}

}  // namespace troupe::backup
