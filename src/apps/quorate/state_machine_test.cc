#include "quorate/state_machine.h"

#include <gmock/gmock.h>

#include "storage/memory_engine.h"

namespace quorate {
namespace {

// "k=v" puts and "k" erases. A query lists two rows from its key on.
class Dictionary final : public StateMachine {
  std::string execute(std::string_view command, Store& store) override {
    const auto at = command.find('=');
    at == std::string_view::npos ? store.erase(command)
                                 : store.put(command.substr(0, at), command.substr(at + 1));
    return {};
  }
  std::string answer(std::string_view query, const Store& store) const override {
    std::string rows;
    int left = 2;
    store.scan(query, [&](std::string_view key, std::string_view value) {
      rows.append(key).append(value);
      return --left != 0;
    });
    return rows;
  }
};

struct Applied {
  Applied(std::initializer_list<const char*> commands) {
    model->open(*engine);
    storage::Transaction txn(*engine);
    for (const char* command : commands) model->apply(Bytes::copy(command), txn);
    model->settle(txn);
  }
  std::unique_ptr<storage::Engine> engine = storage::make_memory_engine();
  std::unique_ptr<models::Model> model = std::make_unique<Dictionary>();
};

TEST(StateMachine, TheDigestDependsOnlyOnTheRows) {
  const Bytes digest = Applied{"ab=c"}.model->digest();
  EXPECT_EQ((Applied{"x=1", "ab=old", "ab=c", "x", "missing"}.model->digest()), digest);
  EXPECT_NE(Applied{"a=bc"}.model->digest(), digest);
}

TEST(StateMachine, AMissingDigestIsComputedFromTheRows) {
  const Applied applied{"a=1", "b=2"};
  const Bytes digest = applied.model->digest();
  applied.engine->erase(storage::Table{2}, "hash");
  applied.model->open(*applied.engine);
  EXPECT_EQ(applied.model->digest(), digest);
}

TEST(StateMachine, AScanBeginsAtItsKeyAndStopsWhenTold) {
  const Applied applied{"d=4", "c=3", "b=2", "a=1"};
  EXPECT_EQ(applied.model->query(Bytes::literal("b")).str(), "b2c3");
}

}  // namespace
}  // namespace quorate
