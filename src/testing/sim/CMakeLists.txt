# One run of a keyspace. The installed library has it, so it must not need the server's models or command line.
quorate_library(world
  SOURCES
    faults/ambush.cc faults/ambush_hunt.cc faults/damaged_frame.cc faults/disk_faults.cc faults/disk_strikes.cc
    faults/faults.cc faults/injector.cc faults/lasting_partition.cc faults/lies.cc faults/machine_faults.cc
    faults/network_faults.cc faults/newer_version.cc faults/plan.cc faults/supervisor.cc
    judges/acceptor_judge.cc judges/certificate_judge.cc judges/checks.cc judges/durable_shadow.cc judges/patience.cc
    judges/log_judge.cc judges/protocol_judge.cc judges/read_judge.cc judges/skeptic.cc judges/watched_replica.cc
    kernel/faulty_drive.cc kernel/kernel.cc kernel/machine.cc kernel/network.cc kernel/simulated_io.cc
    trace/trace.cc
    workloads/clients.cc workloads/register_model.cc workloads/register_workload.cc
    world/aims.cc world/byzantine_limits.cc world/damaged_majority.cc world/keyspace_run.cc world/neighbours.cc
    world/node.cc world/node_trace.cc world/operators.cc world/recovery.cc world/trial.cc world/tuning.cc world/world.cc
  DEPENDS quorate_core quorate_crypto quorate_storage quorate_net quorate_node_core quorate_check fmt::fmt PkgConfig::xxhash)
quorate_library(sim
  SOURCES
    run.cc scenario.cc sim_command.cc sim_options.cc
    arena/adversary.cc arena/agreement.cc arena/atomic_commit.cc arena/byzantine_log.cc arena/chain.cc
    arena/command.cc arena/dissemination.cc arena/grounds.cc arena/harm.cc arena/keys.cc arena/membership.cc
    arena/options.cc arena/run.cc arena/shrink.cc
    faults/coverage_report.cc faults/crash_points.cc
    theatre/agreement_theatre.cc theatre/arena_theatre.cc ${SOURCES}/host/observatory/brief.cc theatre/commit_theatre.cc
    theatre/diagram.cc theatre/gossip_theatre.cc theatre/illustrations.cc theatre/log_theatre.cc theatre/scene_host.cc
    theatre/standalone_theatre.cc theatre/story.cc theatre/theatre.cc
    trace/readable.cc trace/trace_reader.cc trace/trace_story.cc
    ${SOURCES}/products/consul/workload/consul_chronicle.cc ${SOURCES}/products/consul/workload/consul_sessions.cc ${SOURCES}/products/consul/workload/consul_workload.cc
    ${SOURCES}/products/etcd/workload/etcd_administration.cc ${SOURCES}/products/etcd/workload/etcd_rules.cc
    ${SOURCES}/products/etcd/workload/etcd_chronicle.cc ${SOURCES}/products/etcd/workload/etcd_sessions.cc ${SOURCES}/products/etcd/workload/etcd_transactions.cc ${SOURCES}/products/etcd/workload/etcd_workload.cc
    ${SOURCES}/products/redis/workload/redis_chronicle.cc ${SOURCES}/products/redis/workload/redis_clients.cc ${SOURCES}/products/redis/workload/redis_workload.cc
    ${SOURCES}/products/ethereum/workload/ethereum_payers.cc ${SOURCES}/products/ethereum/workload/ethereum_workload.cc
    workloads/workload_model.cc ${SOURCES}/products/zookeeper/workload/znode_chronicle.cc ${SOURCES}/products/zookeeper/workload/znode_reads.cc ${SOURCES}/products/zookeeper/workload/znode_sessions.cc ${SOURCES}/products/zookeeper/workload/znode_workload.cc
  DEPENDS quorate_world boost_json quorate_crypto quorate_registry quorate_standalone quorate_explore quorate_etcd_model quorate_znode_model quorate_consul_model quorate_redis_model quorate_ethereum_model quorate_core quorate_storage quorate_net quorate_replica quorate_check fmt::fmt PkgConfig::xxhash CLI11::CLI11)
add_subdirectory(ledger)
# Runs of a whole pool.
quorate_library(pool_sim
  SOURCES pool/clients.cc pool/command.cc pool/harm.cc pool/judge.cc pool/operators.cc pool/patience.cc pool/replica.cc pool/resident.cc
          pool/rest.cc pool/run.cc pool/scene.cc pool/skeptic.cc pool/trials.cc
  DEPENDS quorate_world quorate_cluster quorate_pool_protocols CLI11::CLI11)
quorate_test(pool_sim SOURCES pool/run_test.cc DEPENDS quorate_pool_sim)
# A run is the same on every machine: no fused multiply-add where others round twice.
target_compile_options(quorate_world PRIVATE -ffp-contract=off)
target_compile_options(quorate_sim PRIVATE -ffp-contract=off)
target_compile_options(quorate_pool_sim PRIVATE -ffp-contract=off)
quorate_test(sim
  SOURCES
    planted/raft_test.cc planted_bugs_test.cc planted_states_test.cc run_test.cc scenario_test.cc
    faults/crash_points_test.cc faults/disk_faults_test.cc
    judges/acceptor_judge_test.cc judges/certificate_judge_test.cc judges/checks_test.cc judges/patience_test.cc
    judges/read_judge_test.cc
    judges/snapshot_judge_test.cc
    kernel/sim_core_test.cc
    theatre/theatre_test.cc
    ${SOURCES}/products/etcd/workload/etcd_chronicle_test.cc workloads/lease_time_test.cc
    world/node_test.cc
  DEPENDS quorate_sim)
if(TARGET sim_test)
  target_compile_definitions(sim_test PRIVATE QUORATE_REGRESSIONS="${PROJECT_SOURCE_DIR}/tests/regressions/sim.txt"
                             QUORATE_SCENARIOS="${PROJECT_SOURCE_DIR}/tests/scenarios"
                             QUORATE_TREE="${PROJECT_SOURCE_DIR}")
endif()
quorate_test(consul_sim SOURCES ${SOURCES}/products/consul/workload/consul_sessions_test.cc DEPENDS quorate_sim)
quorate_test(redis_sim SOURCES ${SOURCES}/products/redis/workload/redis_clients_test.cc DEPENDS quorate_sim)
quorate_test(ethereum_sim SOURCES ${SOURCES}/products/ethereum/workload/ethereum_workload_test.cc DEPENDS quorate_sim)
quorate_test(workloads SOURCES workloads/operations_test.cc DEPENDS quorate_sim)
quorate_test(log_judge SOURCES judges/log_judge_test.cc DEPENDS quorate_world quorate_registry quorate_standalone)
quorate_test(arena
  SOURCES
    arena/arena_test.cc
    trace/trace_story_test.cc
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
add_subdirectory(far)
