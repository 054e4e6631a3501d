#include "redis/workload/redis_chronicle.h"

#include <fmt/format.h>

namespace quorate::sim {

void RedisChronicle::committed(const Bytes& command, Index index, Moment now, std::optional<Duration> agreed,
                               std::int64_t drift_ppm) {
  namespace redis = models::redis;
  const Bytes result = redis_.apply(command, {{}, {}, {}, agreed});
  const auto decoded = redis::decode_command(command);
  if (!decoded) return;
  if (const auto* tick = std::get_if<models::Tick>(&*decoded)) {
    if (tick->now.shown >= Duration::zero()) models::advance(time_, *tick, agreed);
    return judge_lives(now, drift_ppm);
  }
  results_.emplace(command, result);
  const auto& batch = std::get<redis::Batch>(*decoded);
  if (batch.requests.size() != 1) return;
  const redis::Request& request = batch.requests.front();
  std::vector<std::string_view> words;
  redis::unpack(request.words.view(), words);
  if (request.database == expiring) book_life(words, now);
  if (request.database == watched) book_watched(batch, redis::decode_result(result).replies, index);
  if (request.database == sets) book_set(words);
}

void RedisChronicle::book_life(models::redis::Words words, Moment now) {
  const std::string key(words[1]);
  if (words[0] == "set") {
    const std::chrono::milliseconds length(models::redis::integer_of(words[4]).value());
    lives_[key] = {length, now, time_.ticks + 2};
  } else if (lives_.contains(key)) {
    lives_[key] = {24h, now, UINT64_MAX};
  }
}

void RedisChronicle::judge_lives(Moment now, std::int64_t drift_ppm) {
  for (auto at = lives_.begin(); at != lives_.end();) {
    auto& [key, life] = *at;
    if (life.starts_with == time_.ticks) life.started = time_.log_time;
    const bool exists = redis_.ask({"exists", key}, expiring) == ":1\r\n";
    const Duration lasted = now - life.set;
    if (exists && life.started && time_.log_time - *life.started > life.length + 1ms)
      fail_("expiry", key + " has not expired");
    if (!exists && lasted + lasted / 1'000'000 * drift_ppm < life.length)
      fail_("expiry",
            fmt::format("{} had {} ms to live, and expired after {}", key, life.length / 1ms, lasted / 1ms));
    at = exists ? std::next(at) : lives_.erase(at);
  }
}

void RedisChronicle::book_watched(const models::redis::Batch& batch, const Bytes& reply, Index index) {
  const models::redis::Request& request = batch.requests.front();
  const bool transaction = request.kind == models::redis::Request::Kind::transaction;
  std::string_view command = request.words.view();
  std::vector<std::string_view> words;
  models::redis::unpack(transaction ? models::redis::take_word(command).value() : command, words);
  const std::string key(words[1]);
  const bool ran = reply != "*-1\r\n";
  if (transaction && ran != (written_[key].value <= batch.seed)) {
    fail_("watch", fmt::format("{} was watched at index {} and last written at {}, and EXEC {}", key,
                               batch.seed, written_[key].value, ran ? "ran" : "did not run"));
  }
  if (!ran) return;
  if (words[0] == "set") present_.insert(key);
  if (words[0] == "set" || present_.erase(key) != 0) written_[key] = index;
}

void RedisChronicle::book_set(models::redis::Words words) {
  if (words[0] == "flushdb") return members_.clear();
  const std::string key(words[1]);
  std::set<std::string>& members = members_[key];
  if (words[0] == "del") members.clear();
  for (const std::string_view member : words.subspan(2))
    words[0] == "sadd" ? void(members.emplace(member)) : void(members.erase(std::string(member)));
  const std::string listed = redis_.ask({"smembers", key}, sets);
  bool same = listed.starts_with(fmt::format("*{}\r\n", members.size()));
  std::size_t found = 0;
  for (std::size_t at = listed.find('m'); at != std::string::npos; at = listed.find('m', at + 1), ++found)
    same = same && members.contains(listed.substr(at, listed.find('\r', at) - at));
  if (!same || found != members.size())
    fail_("set",
          fmt::format("{} lists other members than the {} that were put into it", key, members.size()));
}

}  // namespace quorate::sim
