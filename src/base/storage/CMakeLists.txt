quorate_library(storage SOURCES backup.cc crc32c.cc engine.cc inspection.cc layered_engine.cc memory_disk.cc memory_inode.cc memory_engine.cc memtable.cc
                                merging_cursor.cc posix_disk.cc rocks_database.cc rocks_engine.cc rocks_options.cc rocks_room.cc
                                rocks_trouble.cc
                                seal.cc
                                wal.cc wal_codec.cc wal_format.cc wal_newest.cc wal_recovery.cc wal_replay.cc wal_salvage.cc wal_segment.cc
                                wal_spares.cc wal_state.cc row_cache.cc
                                census.cc runs.cc
                                growing_engine.cc growing_home.cc small_state.cc state_folder.cc
                DEPENDS quorate_core rocksdb PkgConfig::xxhash OpenSSL::Crypto)
quorate_test(storage SOURCES backup_test.cc crc32c_test.cc engine_test.cc layered_engine_test.cc memory_disk_test.cc posix_disk_test.cc rocks_damage_test.cc rocks_room_test.cc rocks_trouble_test.cc wal_crash_test.cc wal_damage_test.cc wal_salvage_test.cc wal_test.cc
                            row_cache_test.cc growing_crash_test.cc growing_home_test.cc
             DEPENDS quorate_storage)
