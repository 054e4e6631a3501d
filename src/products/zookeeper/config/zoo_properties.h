// The settings of a ZooKeeper server, from the places where it finds them, and read as it reads them. A key
// of zoo.cfg that ZooKeeper does not know itself is the Java property zookeeper.KEY. Such a property may also
// stand in SERVER_JVMFLAGS or JVMFLAGS; the file overrides them.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace quorate::server {

// Reading a key takes it away, so what is left at the end has no effect. Mistakes are thrown as Wrong.
class ZooProperties {
 public:
  ZooProperties(const std::string& text, std::string file);

  // Whether only ZooKeeper's configuration has such a key.
  [[nodiscard]] static bool is_known(const std::string& key);

  [[nodiscard]] const std::string& file() const { return file_; }
  [[nodiscard]] bool has(const std::string& key) const { return values_.contains(key); }
  [[nodiscard]] std::vector<std::string> left(const std::string& prefix = "") const;

  std::string take(const std::string& key);  // empty if it is not set
  [[nodiscard]] std::string peek(const std::string& key) const;
  std::string host(const std::string& key);  // without the brackets of an IPv6 address
  // Keys of the file are decimal. Properties may also be hexadecimal or octal, and count as not set if they
  // are no number.
  std::int32_t number(const std::string& key, std::int32_t fallback, std::int32_t low = INT32_MIN,
                      std::int32_t high = INT32_MAX);
  // Keys of the file are true or false. A property is on only if it is true.
  bool flag(const std::string& key, bool fallback = false);
  // For what must never be dropped: on unless it is absent or plainly off.
  bool demands(const std::string& key);

  [[noreturn]] void fail(const std::string& key, const std::string& why) const;
  void warn(const std::string& key, const std::string& why);
  [[nodiscard]] const std::vector<std::string>& warnings() const { return warnings_; }

 private:
  void add_file(const std::string& text, const std::string& name);
  void add_java_flags(const char* variable);
  [[nodiscard]] std::string told(const std::string& key, const std::string& why) const;

  std::string file_;
  std::map<std::string, std::string> values_;
  std::map<std::string, std::string> places_;  // "zoo.cfg:3", "JVMFLAGS"
  std::vector<std::string> warnings_;
};

[[nodiscard]] std::string lower_case(std::string text);

}  // namespace quorate::server
