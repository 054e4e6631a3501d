// ZooKeeper's C client, one handle at each server. Sessions, ephemeral nodes and watches outlive the leader.
#include <assert.h>
#include <semaphore.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <zookeeper/zookeeper.h>

enum { servers = 3 };
static sem_t changed;

static void on_event(zhandle_t* handle, int type, int state, const char* path, void* context) {
  assert(state != ZOO_EXPIRED_SESSION_STATE);
  if (type == ZOO_CHANGED_EVENT) sem_post(&changed);
}

static void await_connection(zhandle_t* handle) {
  while (zoo_set(handle, "/", "", 0, -1) != ZOK) usleep(50000);
}

int main(int argc, char** argv) {
  zhandle_t* handles[servers];
  char paths[servers][64];
  struct Stat stat;
  char* hosts = argv[1];
  sem_init(&changed, 0, 0);
  zoo_set_debug_level(0);
  for (int i = 0; i < servers; ++i) {
    handles[i] = zookeeper_init(strsep(&hosts, ","), on_event, 40000, NULL, NULL, 0);
    await_connection(handles[i]);
    assert(zoo_create(handles[i], "/c-", "", 0, &ZOO_OPEN_ACL_UNSAFE, ZOO_EPHEMERAL_SEQUENTIAL, paths[i], 64) == ZOK);
    assert(zoo_exists(handles[i], paths[0], 1, &stat) == ZOK);
  }

  puts("kill the leader");
  fflush(stdout);
  getchar();

  for (int i = 0; i < servers; ++i) {
    await_connection(handles[i]);
    assert(zoo_exists(handles[i], paths[i], 0, &stat) == ZOK);
    assert(stat.ephemeralOwner == zoo_client_id(handles[i])->client_id);
  }
  zoo_op_t operations[2];
  zoo_op_result_t results[2];
  zoo_check_op_init(&operations[0], paths[0], 0);
  zoo_set_op_init(&operations[1], paths[0], "x", 1, -1, &stat);
  assert(zoo_multi(handles[1], 2, operations, results) == ZOK && stat.version == 1);
  assert(zoo_multi(handles[2], 2, operations, results) == ZBADVERSION);
  for (int i = 0; i < servers; ++i) sem_wait(&changed);

  zookeeper_close(handles[0]);
  while (zoo_exists(handles[1], paths[0], 0, &stat) != ZNONODE) usleep(50000);
  return zookeeper_close(handles[1]) | zookeeper_close(handles[2]);
}
