#include "consul/api/filter.h"

#include <algorithm>
#include <cctype>
#include <optional>
#include <span>

#include <boost/json/parse.hpp>
#include <fmt/format.h>

#include "consul/api/request.h"
#include "consul/api/text.h"
#include "consul/model/pattern.h"

namespace quorate::api::consul {

struct Filter::Term {
  enum class Op : std::uint8_t { all, any, equal, empty, contains, matches };
  Op op = Op::all;
  bool negated = false;  // a selector through a list asks whether any element meets the negated test
  std::vector<Term> parts{};
  model::Names selector{};
  std::string value{};
  std::optional<model::Pattern> pattern{};
};

namespace {

using Term = Filter::Term;
using Op = Term::Op;

[[noreturn]] void bad_filter(const std::string& why) {
  fail(500, "Failed to create boolean expression evaluator: " + why);
}

class FilterParser {
 public:
  FilterParser(std::string_view text, std::string_view sample)
      : text_(text), sample_(boost::json::parse(sample)) {}

  Term whole() {
    Term term = chain(Op::any);
    if (skip_blanks(); at_ != text_.size()) expected("\"and\", \"or\" or the end");
    return term;
  }

 private:
  static constexpr int deepest = 64;
  struct Operand {
    model::Names path;  // empty: it is no selector
    std::string text;
  };

  [[noreturn]] void expected(const char* what) const {
    bad_filter(fmt::format("at character {}: expected {}", at_ + 1, what));
  }
  [[nodiscard]] unsigned char ahead(std::size_t by = 0) const {
    return at_ + by < text_.size() ? static_cast<unsigned char>(text_[at_ + by]) : '\0';
  }
  static bool in_word(unsigned char c) { return std::isalnum(c) != 0 || c == '_' || c == '/'; }
  void skip_blanks() {
    while (std::isspace(ahead()) != 0) ++at_;
  }
  bool take(std::string_view token) {
    skip_blanks();
    if (!text_.substr(at_).starts_with(token)) return false;
    if (in_word(static_cast<unsigned char>(token.back())) && in_word(ahead(token.size()))) return false;
    at_ += token.size();
    return true;
  }

  Term chain(Op op) {
    Term term{.op = op};
    do term.parts.push_back(op == Op::any ? chain(Op::all) : factor());
    while (take(op == Op::any ? "or" : "and"));
    return term;
  }

  Term factor() {
    if (++depth_ > deepest) bad_filter(fmt::format("the expression is nested more than {} deep", deepest));
    Term term;
    if (take("not")) {
      term.negated = true;
      term.parts.push_back(factor());
    } else if (take("(")) {
      term = chain(Op::any);
      if (!take(")")) expected("\")\"");
    } else {
      term = test();
      check(term);
    }
    --depth_;
    return term;
  }

  std::string quoted() {
    const char quote = text_[at_];
    const std::size_t begin = at_++;
    while (at_ < text_.size() && text_[at_] != quote) at_ += quote == '"' && text_[at_] == '\\' ? 2 : 1;
    if (at_ >= text_.size()) expected("the end of the string");
    const std::string_view literal = text_.substr(begin, ++at_ - begin);
    if (quote == '`') return std::string(literal.substr(1, literal.size() - 2));
    boost::json::error_code error;
    const auto value = boost::json::parse(literal, error);
    if (error) expected("a string with valid escapes; or use `backticks`");
    return std::string(value.get_string());
  }

  std::string word() {
    const std::size_t begin = at_;
    while (in_word(ahead())) ++at_;
    if (at_ == begin) expected("a name, a number or a string");
    return std::string(text_.substr(begin, at_ - begin));
  }

  Operand operand() {
    skip_blanks();
    if (ahead() == '"' || ahead() == '`') return {{}, quoted()};
    const std::size_t begin = at_;
    if (ahead() == '-') ++at_;
    model::Names path{word()};
    while (ahead() == '.' || ahead() == '[') {
      if (text_[at_++] == '.') {
        path.push_back(word());
        continue;
      }
      if (skip_blanks(); ahead() != '"' && ahead() != '`') expected("a string");
      path.push_back(quoted());
      if (!take("]")) expected("\"]\"");
    }
    if (std::isalpha(static_cast<unsigned char>(text_[begin])) == 0) path.clear();
    return {std::move(path), std::string(text_.substr(begin, at_ - begin))};
  }

  Term test() {
    Operand first = operand();
    Term term{.op = Op::equal, .selector = std::move(first.path)};
    if (take("is")) {
      term.op = Op::empty;
      term.negated = take("not");
      if (!take("empty")) expected("\"empty\"");
      return term;
    }
    term.negated = take("!=");
    if (!term.negated && !take("==")) {
      term.negated = take("not");
      term.op = take("matches") ? Op::matches : Op::contains;
      if (term.op == Op::contains && take("in")) {
        term.value = std::move(first.text);
        term.selector = operand().path;
        return term;
      }
      if (term.op == Op::contains && !take("contains")) expected("==, !=, in, contains, matches or is");
    }
    term.value = operand().text;
    return term;
  }

  // Whether the selector names a field to which the test applies.
  void check(Term& term) const {
    if (term.selector.empty()) expected("a selector in the test before");
    const std::string name = fmt::format("{}", fmt::join(term.selector, "."));
    const boost::json::value* field = &sample_;
    for (const std::string& part : term.selector) {
      if (field->is_array() && !field->get_array().empty()) field = &field->get_array().front();
      const auto* object = field->if_object();
      field = object == nullptr ? nullptr : object->if_contains(object->contains("*") ? "*" : part);
      if (field == nullptr) bad_filter(fmt::format("Selector \"{}\" is not valid", name));
    }
    const bool scalar = !field->is_structured();
    const bool fits =
        term.op == Op::equal ? scalar : field->is_string() || (!scalar && term.op != Op::matches);
    if (!fits) bad_filter(fmt::format("Invalid match operator for selector \"{}\"", name));
    if (field->is_bool() || field->is_number()) {  // the value is made what the JSON has
      const auto flag = field->is_bool() ? flag_in(term.value) : std::nullopt;
      const auto number = field->is_number() ? number_in(term.value) : std::nullopt;
      if (!flag && !number)
        bad_filter(fmt::format(R"(Failed to coerce value "{}" for selector "{}")", term.value, name));
      term.value = std::to_string(flag ? std::uint64_t{*flag} : *number);
    }
    if (term.op != Op::matches) return;
    if (!term.pattern.emplace(term.value).error().empty())
      bad_filter("Failed to compile regular expression: " + term.pattern->error());
  }

  std::string_view text_;
  boost::json::value sample_;
  std::size_t at_ = 0;
  int depth_ = 0;
};

bool meets(const Term& term, const boost::json::value& field) {
  if (const auto* string = field.if_string()) {
    const std::string_view text = *string;
    if (term.op == Op::matches) return term.pattern->search(text).has_value();
    return term.op == Op::empty   ? text.empty()
           : term.op == Op::equal ? text == term.value
                                  : text.contains(term.value);
  }
  if (const auto* list = field.if_array()) {
    const auto is_it = [&](const auto& each) { return each.is_string() && each.get_string() == term.value; };
    return term.op == Op::empty ? list->empty() : std::ranges::any_of(*list, is_it);
  }
  if (const auto* map = field.if_object())
    return term.op == Op::empty ? map->empty() : map->contains(term.value);
  if (field.is_null()) return term.op == Op::empty;
  return std::to_string(field.is_bool() ? std::uint64_t{field.get_bool()}
                                        : field.to_number<std::uint64_t>()) == term.value;
}

bool selects(const Term& term, const boost::json::value& value, std::span<const std::string> path) {
  if (path.empty() || value.is_null()) return meets(term, value) != term.negated;
  if (const auto* list = value.if_array())
    return std::ranges::any_of(*list, [&](const auto& each) { return selects(term, each, path); });
  const auto* inner = value.is_object() ? value.get_object().if_contains(path.front()) : nullptr;
  return inner != nullptr ? selects(term, *inner, path.subspan(1)) : selects(term, nullptr, {});
}

bool is_true(const Term& term, const boost::json::value& element) {
  const auto of_part = [&element](const Term& part) { return is_true(part, element); };
  if (term.op == Op::all) return std::ranges::all_of(term.parts, of_part) != term.negated;
  return term.op == Op::any ? std::ranges::any_of(term.parts, of_part)
                            : selects(term, element, term.selector);
}

}  // namespace

Filter::Filter(std::string_view expression, std::string_view sample) {
  if (expression.size() > longest) bad_filter(fmt::format("the expression has more than {} bytes", longest));
  root_ = std::make_shared<const Term>(FilterParser(expression, sample).whole());
}

bool Filter::passes(std::string_view element) const {
  return root_ == nullptr || is_true(*root_, boost::json::parse(element));
}

}  // namespace quorate::api::consul
