# The files of backups. The sources that need a running node are part of the server (../server/CMakeLists.txt).
quorate_library(backup SOURCES label.cc sender.cc stream.cc DEPENDS quorate_core quorate_http quorate_storage)
quorate_seldom_runs(quorate_backup)
quorate_test(backup SOURCES stream_test.cc DEPENDS quorate_backup)
