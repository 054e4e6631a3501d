# One run of a keyspace. The installed library has it, so it must not need the server's models or command line.
quorate_library(world
  SOURCES register_model.cc register_workload.cc faults.cc newer_version.cc network.cc acceptor_judge.cc checks.cc
          protocol_judge.cc durable_shadow.cc read_judge.cc skeptic.cc trace.cc disk_faults.cc damaged_frame.cc lies.cc ambush.cc
          ambush_hunt.cc node.cc node_log.cc node_timers.cc node_trace.cc clients.cc lasting_partition.cc world.cc
          world_disks.cc world_faults.cc world_majority.cc world_operators.cc world_recovery.cc world_together.cc
          world_trial.cc patience.cc world_byzantine.cc certificate_judge.cc
  DEPENDS quorate_core quorate_crypto quorate_storage quorate_net quorate_replica quorate_check fmt::fmt PkgConfig::xxhash)
quorate_library(sim
  SOURCES workload_model.cc etcd_workload.cc etcd_chronicle.cc etcd_transactions.cc etcd_sessions.cc znode_workload.cc
          znode_chronicle.cc znode_sessions.cc coverage_report.cc crash_points.cc run.cc sim_command.cc sim_options.cc
          scenario.cc
          readable.cc
          trace_reader.cc
          trace_story.cc
          theatre/brief.cc theatre/story.cc theatre/diagram.cc theatre/illustrations.cc theatre/agreement_theatre.cc theatre/log_theatre.cc theatre/scene_host.cc theatre/theatre.cc
          theatre/arena_theatre.cc
          theatre/commit_theatre.cc
          theatre/gossip_theatre.cc
          theatre/standalone_theatre.cc
          arena/agreement.cc arena/atomic_commit.cc arena/chain.cc arena/dissemination.cc arena/command.cc arena/harm.cc arena/links.cc arena/membership.cc arena/run.cc arena/keys.cc arena/adversary.cc arena/byzantine_log.cc
          arena/shrink.cc
  DEPENDS quorate_world boost_json quorate_crypto quorate_registry quorate_standalone quorate_explore quorate_etcd_model quorate_znode_model quorate_core quorate_storage quorate_net quorate_replica quorate_check fmt::fmt PkgConfig::xxhash CLI11::CLI11)
# A run is the same on every machine: no fused multiply-add where others round twice.
target_compile_options(quorate_world PRIVATE -ffp-contract=off)
target_compile_options(quorate_sim PRIVATE -ffp-contract=off)
# The bugs of one protocol are in its folder.
file(GLOB planted_bugs CONFIGURE_DEPENDS ../agreement/*/planted_bugs_test.cc ../replog/*/planted_bugs_test.cc)
quorate_test(sim SOURCES ${planted_bugs} sim_core_test.cc acceptor_judge_test.cc checks_test.cc disk_faults_test.cc node_test.cc certificate_judge_test.cc patience_test.cc read_judge_test.cc crash_points_test.cc etcd_chronicle_test.cc lease_time_test.cc run_test.cc planted_bugs_test.cc planted_states_test.cc scenario_test.cc theatre/theatre_test.cc DEPENDS quorate_sim)
if(TARGET sim_test)
  target_compile_definitions(sim_test PRIVATE QUORATE_REGRESSIONS="${PROJECT_SOURCE_DIR}/tests/regressions/sim.txt"
                             QUORATE_SCENARIOS="${PROJECT_SOURCE_DIR}/tests/scenarios"
                             QUORATE_TREE="${PROJECT_SOURCE_DIR}")
endif()
quorate_test(arena
  SOURCES
    arena/arena_test.cc
    trace_story_test.cc
  DEPENDS quorate_sim)
# What agreement costs, for who compares protocols.
quorate_library(costs
  SOURCES
    arena/costs.cc
  DEPENDS quorate_sim)
quorate_test(costs
  SOURCES
    arena/costs_test.cc
  DEPENDS quorate_costs)
