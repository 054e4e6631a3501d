// What the writer writes the reader reads, and so does etcd's own tool, where it is installed.
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <set>

#include <gmock/gmock.h>
#include <openssl/sha.h>
#include <unistd.h>

#include "core/rng.h"
#include "storage/bolt/reader.h"
#include "storage/bolt/writer.h"

namespace quorate::storage::bolt {
namespace {

using Buckets = std::map<std::string, std::map<std::string, std::string>>;

Plan write_all(const Buckets& buckets, Sink sink, const Plan* plan) {
  Writer writer(std::move(sink), plan);
  for (const auto& [name, pairs] : buckets) {
    writer.bucket(name);
    for (const auto& [key, value] : pairs) writer.put(key, value);
  }
  return writer.finish();
}

std::string file_of(const Buckets& buckets) {
  const Plan plan = write_all(buckets, [](std::string_view) {}, nullptr);
  std::string file;
  const Plan again = write_all(buckets, [&](std::string_view bytes) { file += bytes; }, &plan);
  EXPECT_EQ(again.root, plan.root);
  EXPECT_EQ(file.size(), plan.pages * page_bytes);
  return file;
}

class Text final : public File {
 public:
  explicit Text(std::string text) : text_(std::move(text)) {}
  IoResult<std::string> read(std::uint64_t offset, std::size_t length) override {
    return offset >= text_.size() ? std::string() : text_.substr(offset, length);
  }
  IoResult<void> write(std::uint64_t, std::string_view) override { return {}; }
  IoResult<void> sync() override { return {}; }
  IoResult<void> allocate(std::uint64_t) override { return {}; }
  IoResult<void> truncate(std::uint64_t) override { return {}; }
  IoResult<std::uint64_t> size() override { return text_.size(); }

 private:
  std::string text_;
};

// What a file holds; or what is wrong with it, under "".
Buckets content_of(const std::string& text) {
  Text file(text);
  Buckets found;
  auto reader = Reader::open(file);
  if (!reader) return {{"", {{reader.error(), ""}}}};
  const auto read = reader->read([&](std::string_view bucket, std::string_view key, std::string_view value) {
    found[std::string(bucket)].emplace(key, value);
    return Reader::Done();
  });
  if (!read) return {{"", {{read.error(), ""}}}};
  return found;
}

TEST(Bolt, TreesOfAnyDepthComeBack) {
  Rng rng(1);
  for (const std::size_t pairs : {1U, 2U, 100U, 5'000U, 60'000U}) {
    Buckets buckets;
    for (std::size_t i = 0; i < pairs; ++i) {
      std::string key = std::to_string(rng.below(1U << 30U)) + std::string(rng.below(30), 'k');
      buckets[i % 7 == 0 ? "lease" : "key"][key] = std::string(rng.below(120), 'v');
    }
    buckets["key"]["large"] = std::string(100'000, 'x');
    buckets["key"]["larger"] = std::string(3'000'000, 'y');
    EXPECT_TRUE(content_of(file_of(buckets)) == buckets) << pairs;
  }
}

// Expects of a file what bbolt's writer guarantees, and what its other code relies on.
class Rules {
 public:
  explicit Rules(std::string_view file) : file_(file) {
    const auto meta = read_at<Meta>(file, page_bytes + sizeof(PageHead));
    tree(meta.root.root);
    EXPECT_EQ(used_.size() + 3, meta.pages) << "every page is in a tree, but for the metas and the free list";
  }

 private:
  struct Seen {  // in one tree
    std::string_view last_key;
    std::set<int> depths;  // of its leaves
  };

  void tree(std::uint64_t root) {
    Seen seen;
    walk(root, 0, seen);
    EXPECT_EQ(seen.depths.size(), 1U);
  }

  // Gives the page's first key.
  std::string_view walk(std::uint64_t number, int depth, Seen& seen) {
    const auto head = read_at<PageHead>(file_, number * page_bytes);
    const auto page = file_.substr(number * page_bytes, (head.overflow + 1) * page_bytes);
    for (std::uint64_t i = 0; i <= head.overflow; ++i) EXPECT_TRUE(used_.insert(number + i).second);
    const bool leaf = head.kind == Kind::leaf;
    EXPECT_GE(head.count, leaf && depth == 0 ? 0 : 2) << "page " << number;
    EXPECT_TRUE(head.overflow == 0 || head.count <= 4) << "page " << number << " would have been split";
    if (leaf) seen.depths.insert(depth);
    std::string_view first;
    for (std::size_t i = 0; i < head.count; ++i) {
      const auto element = page.substr(sizeof(PageHead) + i * sizeof(LeafElement));
      const auto key = leaf ? pair(element, seen) : child(element, depth, seen);
      if (i == 0) first = key;
    }
    return first;
  }

  std::string_view pair(std::string_view from, Seen& seen) {
    const auto element = read_at<LeafElement>(from, 0);
    const auto key = from.substr(element.position, element.key_bytes);
    EXPECT_TRUE(seen.last_key < key);
    if (element.flags == is_bucket) tree(read_at<BucketHead>(from, element.position + key.size()).root);
    return seen.last_key = key;
  }

  std::string_view child(std::string_view from, int depth, Seen& seen) {
    const auto element = read_at<BranchElement>(from, 0);
    const auto key = from.substr(element.position, element.key_bytes);
    EXPECT_TRUE(walk(element.page, depth + 1, seen) == key) << "a branch has the first key of each child";
    return key;
  }

  std::string_view file_;
  std::set<std::uint64_t> used_;
};

// tests/bbolt/run names a folder, and has bbolt itself work on the files.
void check_rules(const Buckets& buckets, const std::string& name) {
  SCOPED_TRACE(name);
  const std::string file = file_of(buckets);
  const Rules rules(file);
  EXPECT_TRUE(content_of(file) == buckets);
  if (const char* folder = std::getenv("QUORATE_BOLT_FILES"))
    std::ofstream(std::filesystem::path(folder) / name, std::ios::binary) << file;
}

std::string key_of(std::size_t number, std::size_t bytes) {
  std::string key = std::to_string(100'000 + number);
  key.resize(bytes, 'k');
  return key;
}

TEST(Bolt, EveryCountOfPairsKeepsTheRules) {
  struct Shape {
    std::size_t key_bytes, value_bytes, from, to;
  };
  // With etcd's keys of 17 bytes a branch has room for 123 children. Long keys make deep trees of few pairs.
  for (const auto& [key_bytes, value_bytes, from, to] :
       {Shape{17, 1'900, 240, 256}, Shape{17, 1'900, 488, 500}, Shape{17, 0, 120, 128},
        Shape{17, 5'000, 1, 8}, Shape{900, 0, 1, 90}, Shape{1'300, 700, 1, 60}, Shape{2'024, 0, 1, 20},
        Shape{32'768, 1, 1, 18}}) {
    Buckets buckets;
    for (std::size_t count = 1; count <= to && !HasFailure(); ++count) {
      buckets["key"][key_of(count, key_bytes)] = std::string(value_bytes, 'v');
      if (count < from) continue;
      check_rules(buckets, std::to_string(count) + "-keys-of-" + std::to_string(key_bytes) + "-values-of-" +
                               std::to_string(value_bytes));
    }
  }
}

TEST(Bolt, MixedSizesKeepTheRules) {
  for (std::uint64_t seed = 1; seed <= 100 && !HasFailure(); ++seed) {
    Rng rng(seed);
    const auto size = [&](unsigned most_bits) { return rng.below(2U << rng.below(most_bits)); };
    Buckets buckets;
    const auto names = 1 + size(5);
    for (std::size_t i = size(10) + 1; i-- > 0;) {
      const auto name = rng.below(names);
      buckets[key_of(name, 6 + name * 40)][key_of(i, 6 + size(13))] = std::string(size(14), 'v');
    }
    check_rules(buckets, "seed-" + std::to_string(seed));
  }
}

TEST(Bolt, ManyBucketsAndEmptyOnes) {
  Buckets buckets;
  for (int i = 0; i < 1'000; ++i) buckets["bucket" + std::to_string(i)]["k"] = std::to_string(i);
  auto with_empty = buckets;
  with_empty["a bucket without anything"];
  EXPECT_TRUE(content_of(file_of(with_empty)) == buckets);
  EXPECT_TRUE(content_of(file_of({})).empty());
  const Rules rules(file_of(with_empty));
}

TEST(Bolt, AnotherFileIsToldAndDamageNeverLeadsOutOfIt) {
  EXPECT_THAT(content_of("").at("").begin()->first, ::testing::HasSubstr("no bbolt file"));
  EXPECT_THAT(content_of(std::string(100'000, 'x')).at("").begin()->first,
              ::testing::HasSubstr("no bbolt file"));
  Buckets buckets;
  for (int i = 0; i < 2'000; ++i) buckets["key"][std::to_string(i)] = std::to_string(i * i);
  const std::string file = file_of(buckets);
  EXPECT_THAT(content_of(file.substr(0, file.size() / 2)).at("").begin()->first,
              ::testing::HasSubstr("its end is missing"));
  std::string without_first = file;
  without_first.replace(0, page_bytes, page_bytes, '\0');
  EXPECT_TRUE(content_of(without_first) == buckets) << "there is a second";
  Rng rng(2);
  for (int i = 0; i < 3'000; ++i) {
    std::string damaged = file;
    for (int n = 0; n < 3; ++n) damaged[rng.below(damaged.size())] = static_cast<char>(rng.below(256));
    (void)content_of(damaged);  // whatever it is
  }
}

// A store of etcd: revisions (two numbers, big endian), each with a mvccpb.KeyValue.
Buckets store_of(int revisions) {
  Buckets buckets;
  for (const char* name : {"alarm", "auth", "authRoles", "authUsers", "cluster", "lease", "members"})
    buckets[name];
  for (int i = 2; i < revisions + 2; ++i) {
    std::string revision(17, '\0');
    for (int byte = 0; byte < 4; ++byte) revision[7 - byte] = static_cast<char>(i >> (8 * byte));
    revision[8] = '_';
    const auto number = static_cast<char>(i % 128);
    buckets["key"][revision] = {'\x0a', 1, 'k', '\x10', 2, '\x18', number, '\x20', number, '\x2a', 1, 'v'};
  }
  buckets["meta"]["consistent_index"] = std::string(7, '\0') + '\1';
  return buckets;
}

TEST(Bolt, EtcdsToolTakesIt) {
  if (std::system("command -v etcdctl > /dev/null") != 0) GTEST_SKIP() << "etcdctl is not installed";
  const std::string folder = ::testing::TempDir() + "bolt_test." + std::to_string(::getpid());
  std::filesystem::create_directories(folder);
  const Buckets buckets = store_of(20'000);
  std::string file = file_of(buckets);
  unsigned char hash[SHA256_DIGEST_LENGTH];
  SHA256(reinterpret_cast<const unsigned char*>(file.data()), file.size(), hash);
  std::ofstream(folder + "/snapshot", std::ios::binary)
      << file.append(reinterpret_cast<char*>(hash), sizeof hash);
  const std::string etcdctl = "cd " + folder + " && ETCDCTL_API=3 etcdctl snapshot ";
  EXPECT_EQ(std::system((etcdctl + "status snapshot -w fields | grep -q '\"Revision\" : 20001'").c_str()), 0);
  EXPECT_EQ(std::system((etcdctl + "restore snapshot --data-dir restored > log 2>&1").c_str()), 0);
  std::ifstream restored(folder + "/restored/member/snap/db", std::ios::binary);
  const std::string text((std::istreambuf_iterator<char>(restored)), std::istreambuf_iterator<char>());
  EXPECT_TRUE(content_of(text)["key"] == buckets.at("key")) << "written by etcd's own code";
  std::filesystem::remove_all(folder);
}

}  // namespace
}  // namespace quorate::storage::bolt
