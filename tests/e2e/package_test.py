#!/usr/bin/env python3
"""libquorate for other projects: installed, found by CMake, built against, and the example run on three nodes."""
import functools
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from cluster import ROOT, Cluster, free_port, run, wait_for

BUILD = os.environ.get('QUORATE_BUILD', os.path.join(ROOT, 'build', 'release'))
TEMPORARY = tempfile.mkdtemp(prefix='package-')
PREFIX = os.path.join(TEMPORARY, 'prefix')
RELEASED_DOUBLES = {'runtime/node_testing.h', 'storage/wal_testing.h', 'tls/testing/authority.h'}


def command(*words):
    done = subprocess.run(words, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=600)
    assert done.returncode == 0, f'{words}: {done.stdout}'


def compiler():
    """What the library was built with: a sanitizer is the compiler's own."""
    with open(os.path.join(BUILD, 'CMakeCache.txt'), encoding='utf-8') as cache:
        return next(line.split('=', 1)[1].strip() for line in cache if line.startswith('CMAKE_CXX_COMPILER:'))


def the_example_builds_against_the_installed_package_and_counts() -> None:
    command('cmake', '--install', BUILD, '--component', 'library', '--prefix', PREFIX)
    counts(built('examples/counter'), 'new')


def the_example_passes_in_the_simulator() -> None:
    said = subprocess.check_output([built('examples/counter') + '/counter', 'simulate'], text=True, cwd=TEMPORARY,
                                   timeout=600)
    assert said.startswith('20 runs passed'), said


def the_example_of_a_pool_creates_its_keyspaces_and_keeps_them() -> None:
    words = [built('examples/pool') + '/shelves', TEMPORARY + '/shelves', f'127.0.0.1:{free_port()}']
    for expected in ('tea: 1\ncups: 1\ntea: 2\n', 'tea: 3\ncups: 2\ntea: 4\n'):
        assert subprocess.check_output([*words, 'tea', 'cups', 'tea'], text=True, timeout=120) == expected


def the_example_of_release_0_1_counts_and_the_new_one_takes_over_its_data() -> None:
    counts(built('tests/fixtures/release-0.1-counter'), 'old')
    counts(built('examples/counter'), 'old', start=42)


def the_signing_client_builds_against_the_installed_package() -> None:
    program = built('examples/signed_client') + '/signed_client'
    cluster = Cluster(TEMPORARY + '/pbft', '--protocol', 'pbft')
    try:
        words = [program, ','.join(cluster.endpoints()), 'greeting', 'hello']
        wait_for('a signed put', lambda: subprocess.run(words, text=True, capture_output=True, timeout=60).stdout == 'hello\n', 60)
    finally:
        cluster.end()


def the_package_needs_no_library_of_the_server() -> None:
    cache = Path(built('examples/counter'), 'CMakeCache.txt').read_text(encoding='utf-8').lower()
    found = re.findall('protobuf|cli11|yaml-cpp|tomlplusplus|nghttp2|jemalloc|gtest|sasl|krb5', cache)
    assert not found, set(found)


def the_installed_headers_are_complete_and_hold_no_new_test_double() -> None:
    root = Path(PREFIX, 'include', 'quorate')
    headers = {str(path.relative_to(root)): path.read_text(encoding='utf-8') for path in root.rglob('*.h')}
    assert {name for name in headers if '/' not in name} == {'node.h', 'pool.h', 'simulate.h', 'state_machine.h'}
    doubles = {name for name in headers if re.search(r'(\b|_)(test|liar|explored)', name)}
    assert doubles == RELEASED_DOUBLES, doubles
    for name in headers.keys() - doubles:
        missing = set(re.findall(r'#include "(?:quorate/)?(.+)"', headers[name])) - headers.keys()
        assert not missing, f'{name} includes {missing}'


def uses(kind: str, scope: str, names: list[str]) -> str:
    """C++ that compiles only if the scope has these names, and a struct begins with these fields."""
    usings = ''.join(f'using {scope}::{name.removesuffix("()")}; ' for name in names)
    if kind in ('namespace', 'enum'):
        return usings
    code = f'struct Heir : {scope} {{ {usings}}}; '
    if kind == 'struct':
        values = {name: f'make<decltype({scope}::{name})>()' for name in names if not name.endswith('()')}
        code += f'using ByPlace = decltype({scope}{{{", ".join(values.values())}}}); '
        code += f'using ByName = decltype({scope}{{{", ".join(f".{name} = {value}" for name, value in values.items())}}});'
    return code


def the_installed_headers_offer_the_names_of_each_release() -> None:
    for release in ('0.1', '0.2'):
        expect_names(Path(ROOT, 'tests', 'fixtures', f'release-{release}-names.txt'))
    headers = Path(ROOT, 'tests', 'fixtures', 'release-0.3-headers.txt').read_text(encoding='utf-8').split()
    missing = [header for header in headers if not Path(PREFIX, 'include', 'quorate', header).is_file()]
    assert not missing, missing


def expect_names(fixture: Path) -> None:
    code = ['template <class T> T make();']
    for number, line in enumerate(fixture.read_text(encoding='utf-8').splitlines(), 1):
        kind, *words = line.split()
        if kind == 'include':
            code += [f'#include "{header}"' for header in words]
        elif kind != '#':
            code += [f'#line {number} "{fixture.name}"', f'namespace line{number} {{ {uses(kind, words[0], words[1:])} }}']
    # These moved out of the namespace of their to_string.
    code += [f'auto text_of_{name} = to_string(quorate::registry::{name}{{}});' for name in ('Family', 'FaultModel')]
    source = Path(TEMPORARY, 'names.cc')
    source.write_text('\n'.join(code), encoding='utf-8')
    # Without `final`, every class can have an heir that names its members.
    copy = shutil.copytree(Path(PREFIX, 'include'), Path(TEMPORARY, 'include'), dirs_exist_ok=True)
    for path in copy.rglob('*.h'):
        path.write_bytes(re.sub(rb'\b((class|struct) \w+) final\b', rb'\1', path.read_bytes()))
    command(compiler(), '-std=c++23', '-fsyntax-only', f'-I{copy}/quorate', f'-I{copy}', source)


def a_project_that_asks_for_an_earlier_release_gets_this_one() -> None:
    place = Path(tempfile.mkdtemp(dir=TEMPORARY))
    (place / 'CMakeLists.txt').write_text('cmake_minimum_required(VERSION 3.25)\nproject(other LANGUAGES C CXX)\n'
                                          'find_package(quorate 0.1 REQUIRED)\n', encoding='utf-8')
    command('cmake', '-S', place, '-B', place / 'build', '-G', 'Ninja', f'-DCMAKE_PREFIX_PATH={PREFIX}')


@functools.cache
def built(project: str) -> str:
    build = tempfile.mkdtemp(dir=TEMPORARY)
    command('cmake', '-S', os.path.join(ROOT, project), '-B', build, '-G', 'Ninja',
            f'-DCMAKE_CXX_COMPILER={compiler()}', f'-DCMAKE_PREFIX_PATH={PREFIX}')
    command('cmake', '--build', build)
    return build


def counts(build, data, start=0):
    nodes = [subprocess.Popen([os.path.join(build, 'counter'), str(i), f'{TEMPORARY}/{data}{i}'], text=True,
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
             for i in (1, 2, 3)]
    try:
        for node, says, hears in ((0, '40', 40), (1, 'get', 40), (2, '2', 42), (0, 'get', 42)):
            nodes[node].stdin.write(says + '\n')
            nodes[node].stdin.flush()
            answer = next(line for line in nodes[node].stdout if not line.startswith('[')).strip()  # [: of the log
            assert answer == str(start + hears), f'{says} at node {node + 1}: {answer}'
    finally:
        for node in nodes:
            node.stdin.close()
        for node in nodes:
            node.wait(20)


def the_tree_can_be_a_part_of_another_project():
    """Configured, not built: the example above builds."""
    place = os.path.join(TEMPORARY, 'other')
    os.makedirs(place)
    with open(os.path.join(place, 'CMakeLists.txt'), 'w', encoding='utf-8') as file:
        file.write(f"""cmake_minimum_required(VERSION 3.25)
project(other LANGUAGES C CXX)
include(FetchContent)
FetchContent_Declare(quorate SOURCE_DIR {ROOT})
FetchContent_MakeAvailable(quorate)
add_executable(other {ROOT}/examples/counter/counter.cc)
target_link_libraries(other PRIVATE quorate::quorate quorate::simulator)
""")
    command('cmake', '-S', place, '-B', place + '/build', '-G', 'Ninja')
    steps = subprocess.check_output(['ninja', '-C', place + '/build', '-t', 'commands', 'all'], text=True)
    assert 'libquorate_runtime.a' in steps.splitlines()[-1], steps[-1000:]
    assert 'gtest' not in steps and '_test' not in steps, 'tests are built for it'
    assert 'quorate_server' not in steps and '.pb.cc' not in steps, 'the server is built for it'


def main():
    try:
        return run([the_example_builds_against_the_installed_package_and_counts,
                    the_example_passes_in_the_simulator,
                    the_example_of_release_0_1_counts_and_the_new_one_takes_over_its_data,
                    the_example_of_a_pool_creates_its_keyspaces_and_keeps_them,
                    the_signing_client_builds_against_the_installed_package,
                    the_package_needs_no_library_of_the_server,
                    the_installed_headers_are_complete_and_hold_no_new_test_double,
                    the_installed_headers_offer_the_names_of_each_release,
                    a_project_that_asks_for_an_earlier_release_gets_this_one,
                    the_tree_can_be_a_part_of_another_project])
    finally:
        shutil.rmtree(TEMPORARY, ignore_errors=True)


if __name__ == '__main__':
    sys.exit(main())
