quorate_library(runtime
  SOURCES background.cc data_directory.cc files.cc holdings.cc identity.cc keys.cc links.cc log_writer.cc meeting.cc
          last_stop.cc node.cc reactor.cc reactors.cc real_io.cc restore.cc side.cc time_slice.cc
          data_loss.cc features.cc peer_finder.cc peer_marks.cc progress.cc progress_check.cc
  DEPENDS quorate_core quorate_storage quorate_node_core quorate_net Boost::boost spdlog::spdlog Threads::Threads)
quorate_test(runtime
  SOURCES holdings_test.cc identity_test.cc keys_test.cc lanes_test.cc meeting_test.cc node_fit_test.cc node_test.cc removed_test.cc restore_test.cc
          time_slice_test.cc timers_test.cc ../node/busy_test.cc
  DEPENDS quorate_runtime)
quorate_test(progress SOURCES progress_test.cc DEPENDS quorate_runtime)
quorate_test(participants SOURCES hosted_protocol_test.cc DEPENDS quorate_runtime quorate_standalone)
