// Bytes of memory that calls share. A call that finds too few waits, in the order of asking.
#pragma once

#include <cstddef>
#include <functional>
#include <list>
#include <utility>

namespace quorate::http {

class Allowance {
 public:
  // What one call has, or waits for. Must be released before the allowance ends.
  class Share {
   public:
    Share() = default;
    ~Share() { release(); }
    Share(const Share&) = delete;
    Share& operator=(const Share&) = delete;

    // True if the bytes are there at once. Otherwise `granted` is called from within another's release.
    [[nodiscard]] bool ask(Allowance& from, std::size_t bytes, std::move_only_function<void()> granted) {
      from_ = &from;
      bytes_ = bytes;
      if (from.waiting_.empty() && from.fits(bytes)) {
        from.used_ += bytes;
        return true;
      }
      granted_ = std::move(granted);
      place_ = from.waiting_.insert(from.waiting_.end(), this);
      return false;
    }
    [[nodiscard]] bool asked() const { return from_ != nullptr; }
    // Of a share that was granted: gives back all but so many.
    void keep(std::size_t bytes) {
      if (bytes >= bytes_) return;
      from_->used_ -= std::exchange(bytes_, bytes) - bytes;
      from_->grant();
    }
    void release() {
      Allowance* from = std::exchange(from_, nullptr);
      if (from == nullptr) return;
      if (std::exchange(granted_, nullptr)) {
        from->waiting_.erase(place_);
      } else {
        from->used_ -= bytes_;
      }
      from->grant();
    }

   private:
    friend class Allowance;
    Allowance* from_ = nullptr;
    std::size_t bytes_ = 0;
    std::move_only_function<void()> granted_;  // while it waits
    std::list<Share*>::iterator place_;
  };

  explicit Allowance(std::size_t bytes) : limit(bytes) {}
  [[nodiscard]] std::size_t used() const { return used_; }
  [[nodiscard]] std::size_t waiting() const { return waiting_.size(); }

  std::size_t limit;

 private:
  // A share larger than the limit is granted alone.
  [[nodiscard]] bool fits(std::size_t bytes) const { return used_ == 0 || used_ + bytes <= limit; }

  void grant() {
    if (std::exchange(granting_, true)) return;  // a call that goes on may end at once, and release
    while (!waiting_.empty() && fits(waiting_.front()->bytes_)) {
      Share& next = *waiting_.front();
      waiting_.pop_front();
      used_ += next.bytes_;
      std::exchange(next.granted_, nullptr)();
    }
    granting_ = false;
  }

  std::size_t used_ = 0;
  std::list<Share*> waiting_;
  bool granting_ = false;
};

}  // namespace quorate::http
