"""tools/lint in a small repository without a remote: it finds the change, and reports bugs on touched lines only."""
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from cluster import ROOT, run

TREE = Path(tempfile.mkdtemp(prefix='lint-'))
CHECKERS = Path(ROOT) / 'build' / 'lint-env'
PROJECT = """cmake_minimum_required(VERSION 3.25)
project(small CXX)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_UNITY_BUILD ON)
add_library(small src/a.cc src/a_test.cc)
"""


def bug(name: str) -> str:
    return f'inline bool {name}(int x) {{ return x > 1 && x > 1; }}\n'


def commit(when: str, additions: dict[str, str]) -> None:
    for path, text in additions.items():
        (TREE / path).parent.mkdir(exist_ok=True)
        with open(TREE / path, 'a', encoding='utf-8') as file:
            file.write(text)
    for words in (['init', '-qb', 'main'], ['add', '.'], ['commit', '-qm', 'change']):
        subprocess.run(['git', '-c', 'user.name=Test', '-c', 'user.email=test@localhost', *words], cwd=TREE, check=True,
                       capture_output=True, env={**os.environ, 'GIT_COMMITTER_DATE': when})


def lint(status: int, *words: str) -> str:
    done = subprocess.run([TREE / 'tools' / 'lint', *words], cwd=TREE, text=True, capture_output=True,
                          env={**os.environ, 'QUORATE_BUILD': str(TREE / 'build' / 'release')})
    assert done.returncode == status, done.stdout + done.stderr
    return done.stdout


def only_touched_lines_count() -> None:
    commit('2020-01-01T10:00:00', {'CMakeLists.txt': PROJECT, 'src/a.cc': '#include "a.h"\n'})
    commit('2020-01-01T11:00:00', {'src/a.h': bug('old'), 'src/a_test.cc': bug('old_test')})
    commit('2020-01-02T10:00:00', {'src/a.h': bug('fresh')})
    commit('2020-01-02T11:00:00', {'src/a_test.cc': bug('fresh_test')})
    report = lint(1, 'src/a.h', 'src/a_test.cc')
    assert 'src/a.h:2:' in report and 'src/a_test.cc:2:' in report and ':1:' not in report, report


def files_left_out_are_named() -> None:
    assert 'minutes ran out: src/a.h' in lint(0, '--minutes', '0', 'src/a.h')


def python_is_checked() -> None:
    commit('2020-01-02T12:00:00', {'tools/new': '#!/usr/bin/env python3\nimport os\nx: int = ""\ndef f(y):\n    return y\n'})
    report = lint(1, 'tools/new')
    assert all(code in report for code in ('F401', 'ANN001', '[assignment]')), report


def main() -> int:
    try:
        if not shutil.which('clang-tidy-19') or not (CHECKERS / 'requirements.txt').exists():
            print('Skipped: run tools/install-dependencies --checks and tools/lint first.\n0 passed, 0 failed')
            return 0
        for folder in ('tools', 'build'):
            (TREE / folder).mkdir()
        (TREE / 'build' / 'lint-env').symlink_to(CHECKERS)
        for path in ('tools/lint', 'tools/build', '.clang-tidy', 'ruff.toml', '.gitignore'):
            shutil.copy2(Path(ROOT) / path, TREE / path)
        shutil.copy2(CHECKERS / 'requirements.txt', TREE / 'tools')  # so nothing is installed again
        return run([only_touched_lines_count, files_left_out_are_named, python_is_checked])
    finally:
        shutil.rmtree(TREE)


if __name__ == '__main__':
    sys.exit(main())
