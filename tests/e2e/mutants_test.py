"""The simulator finds the quick planted bugs, all others still apply, and the printed table names every bug."""
import glob
import os
import re
import subprocess
import sys

from cluster import ROOT

MUTANTS = os.path.join(ROOT, 'tests', 'mutants')


def the_table_names_them_all() -> bool:
    table = subprocess.check_output([sys.executable, os.path.join(MUTANTS, 'run'), '--list', '--markdown'], text=True)
    files = glob.glob(os.path.join(MUTANTS, '**', '*.mutant'), recursive=True)
    names = {os.path.relpath(path, MUTANTS).removesuffix('.mutant') for path in files}
    wrong = names ^ set(re.findall(r'^\| `(\S+)` \| .+ \| .+ \|$', table, re.M))
    for name in sorted(wrong):
        print(f'the table and the files differ in {name}')
    return bool(files) and not wrong


def programs_on_disk() -> set[str]:
    return set(glob.glob(os.path.join(ROOT, 'build', 'mutants', 'quorate-sim', '*', '*', 'quorate-sim')))


named = the_table_names_them_all()
kept = programs_on_disk()
done = subprocess.run([sys.executable, os.path.join(MUTANTS, 'run'), '--quick', '--no-build'],
                      stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
print(done.stdout)
told = re.search(r'^(\d+) found, (\d+) survived(?:, (\d+) could not be planted)?$', done.stdout, re.M)
found = int(told.group(1)) if told else 0
missed = int(told.group(2)) + int(told.group(3) or 0) if told else 1
hunted = re.findall(r'^(\S+) +found in', done.stdout, re.M)
left = [path for path in programs_on_disk() - kept if any(f'/{name}/' in path for name in hunted)]
for path in left:
    print(f'the hunt left {path} on the disk')
checks = [named, not left]
print(f'{found + sum(checks)} passed, {missed + checks.count(False)} failed')
sys.exit(done.returncode or int(not all(checks)))
