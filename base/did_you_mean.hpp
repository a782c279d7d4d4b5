#pragma once

#include <set>
#include <string>

namespace troupe {

/// The end of an error message about a mistyped word: "; did you mean 'tick'?". Empty if no known word is similar.
std::string did_you_mean(const std::string& word, const std::set<std::string>& known);

}  // namespace troupe
