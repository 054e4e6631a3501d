# What ZooKeeper's servers left on their disks, read as they would; and a snapshot for them to start from.
# Snapshots may be compressed. Both are found already where RocksDB is a static library.
find_library(ROCKSDB_snappy snappy REQUIRED)
find_library(ROCKSDB_z z REQUIRED)
quorate_library(zookeeper_files
  SOURCES
    data_directory.cc
    files.cc
    lockouts.cc
    past_tree.cc
    snapshot.cc
    transaction_log.cc
  DEPENDS quorate_znode_model quorate_storage fmt::fmt ${ROCKSDB_snappy} ${ROCKSDB_z})
quorate_seldom_runs(quorate_zookeeper_files)
quorate_test(zookeeper_files SOURCES data_directory_test.cc DEPENDS quorate_zookeeper_files)
