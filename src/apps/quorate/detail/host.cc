#include "quorate/detail/host.h"

#include <spdlog/spdlog.h>

#include "quorate/detail/exception.h"

namespace quorate::embedding {
namespace {

thread_local const Host* turned_here = nullptr;

Error::Code code_of(replica::Failure failure) {
  switch (failure) {
    case replica::Failure::invalid: return Error::Code::invalid;
    case replica::Failure::timed_out: return Error::Code::timed_out;
    case replica::Failure::stopping: return Error::Code::stopped;
    default: return Error::Code::unavailable;
  }
}

}  // namespace

Error error_of(replica::Failure failure) { return {code_of(failure), replica::to_string(failure)}; }

std::unexpected<Error> invalid(std::string message) {
  return std::unexpected(Error{Error::Code::invalid, std::move(message)});
}

void call_program(const char* what, const std::function<void()>& callback) {
  try {
    callback();
  } catch (...) {
    spdlog::error("{} threw an exception: {}", what, exception_text());
  }
}

std::optional<Error> too_large(const std::string& command) {
  if (command.size() <= Node::max_command_bytes) return std::nullopt;
  return invalid(fmt::format("the command has {} bytes; the limit is {}", command.size(),
                             Node::max_command_bytes))
      .error();
}

Result<runtime::Node*> Host::open(runtime::DataDirectory directory, runtime::NodeConfig config) {
  auto node = runtime::Node::open(*context_, std::move(directory), std::move(config));
  if (!node) return invalid(node.error());
  node_ = std::move(*node);
  return node_.get();
}

void Host::start(std::move_only_function<void()> before_its_end) {
  thread_ = std::thread([this, call = std::move(before_its_end)]() mutable { run(std::move(call)); });
}

void Host::stop() {
  std::unique_lock lock(mutex_);
  if (node_) node_->stop();
  if (is_own_thread()) return;
  lock.unlock();
  const std::lock_guard joining(joining_);
  if (thread_.joinable()) thread_.join();
}

bool Host::is_own_thread() const { return turned_here == this || (node_ && node_->is_side_thread()); }

bool Host::may_block() {
  const std::lock_guard lock(mutex_);
  return !is_own_thread();
}

void Host::run(std::move_only_function<void()> before_its_end) {
  turned_here = this;
  std::string reason = "stop() was called";
  try {
    if (const auto ended = node_->run(); !ended) reason = ended.error();
  } catch (...) {
    reason = "exception: " + exception_text();
    spdlog::critical("this node stops: {}", reason);
  }
  if (before_its_end) before_its_end();
  std::unique_lock lock(mutex_);
  reason_ = std::move(reason);
  auto node = std::move(node_);
  lock.unlock();
  node.reset();
  context_.reset();  // drops the requests that are still queued
}

}  // namespace quorate::embedding
