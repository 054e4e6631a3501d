#!/usr/bin/env python3
"""The page that `quorate lab show` writes, in a real browser. PICTURES=DIR keeps what it looks like."""
import os
import shutil
import subprocess
import sys
import tempfile

import browser
from cluster import QUORATE, run

FOLDER = tempfile.mkdtemp(prefix='lab-show-')
LEFT, RIGHT = '\ue012', '\ue014'

NOW = 'return document.querySelector(".time").textContent'
LISTED = 'return document.querySelector(".present").textContent'
# Elements that stick out of the window, or whose text is cut off. Wide pictures scroll, and entries have a tooltip.
CUT_OFF = """
return [...document.querySelectorAll('body *')].filter((each) => {
  const box = each.getBoundingClientRect();
  const scrolls = ['auto', 'scroll'].includes(getComputedStyle(each).overflowX);
  return box.width > 0 && !each.closest('.wide > *, .entry > *') && (box.right > innerWidth + 1 || box.left < -1 ||
    (each.scrollWidth > each.clientWidth + 1 && each.clientWidth > 0 && !scrolls && !each.closest('svg, select')));
}).map((each) => each.outerHTML.slice(0, 200))
"""


def page_of(run_, name):
    out = os.path.join(FOLDER, name + '.html')
    subprocess.run([QUORATE, 'lab', 'show', run_, '--out', out], check=True, timeout=120, stdout=subprocess.DEVNULL)
    return out


def traced(name, *options, status=0):
    """A page of a run of the simulator."""
    trace = os.path.join(FOLDER, name + '.json')
    done = subprocess.run([QUORATE, 'sim', *options, '--trace', trace], stdout=subprocess.PIPE, timeout=300, check=False)
    assert done.returncode == status, done.stdout.decode()
    return page_of(trace, name)


def a_failing_run_opens_at_its_violation():
    page = traced('split', '--protocol', 'three_phase', '--faults', 'partition', '--replay', '1872', status=1)
    with browser.Browser(1280, 800) as window:
        window.open(page)
        assert 'atomicity' in window.run('return document.getElementById("failure").textContent')
        assert 'atomicity' in window.run(LISTED)
        end = window.run(NOW)
        window.press(LEFT)
        assert window.run(NOW) != end
        window.press(RIGHT)
        assert window.run(NOW) == end
        assert not window.complaints()


def one_goes_anywhere_in_a_long_run():
    page = traced('raft', '--protocol', 'raft', '--replay', '17')
    with browser.Browser(1280, 800) as window:
        window.open(page)
        middle = 'const range = document.querySelector("input[type=range]"); range.value = range.max / 2;'
        window.run(middle + 'range.dispatchEvent(new Event("input"))')
        there = window.run(NOW)
        assert window.run('return document.querySelectorAll(".node.leads").length') == 1
        assert window.run('return document.querySelectorAll(".grid .entry").length') > 3
        assert window.run('return document.querySelectorAll(".timer:not(:empty)").length') > 1
        window.run('document.querySelector(".list li button").click()')
        assert window.run(NOW) != there, 'a row of the list leads to its moment'
        window.run('document.querySelector(".play").click()')
        before = window.run(NOW)
        while window.run(NOW) == before:
            pass
        assert not window.complaints()


def go(window: browser.Browser, ms: float) -> None:
    window.run('const range = document.querySelector("input[type=range]"); range.value = arguments[0];'
               'range.dispatchEvent(new Event("input"))', ms)


def texts(window: browser.Browser, selector: str) -> list[str]:
    found: list[str] = window.run('return [...document.querySelectorAll(arguments[0])].map((each) => each.textContent)', selector)
    return found


def play_until(window: browser.Browser, selector: str, step: float) -> None:
    """Moves on to the first time at which the page has such an element."""
    assert window.run("""
      const range = document.querySelector('input[type=range]');
      for (let at = Number(range.value); at <= Number(range.max) + arguments[1]; at += arguments[1]) {
        range.value = at;
        range.dispatchEvent(new Event('input'));
        if (document.querySelector(arguments[0])) return true;
      }""", selector, step), f'the run has no {selector}'


def the_logs_of_figure_8_stand_side_by_side() -> None:
    with browser.Browser(1280, 800) as window:
        window.open(page_of('raft_figure_8', 'figure'))
        waits = texts(window, '.timer')
        play_until(window, '.timer.ended', 1)
        assert texts(window, '.timer') == ['due', *waits[1:]], 'only the timer of node 1 has run down'
        play_until(window, '[data-node="3"] [title="index 2, term 1: old"]', 1)
        assert texts(window, '.grid td:nth-child(3)') == ['1old', '1old', '1old', '', '2no-op']
        assert not texts(window, '.grid td:nth-child(3).applied')
        colours = window.run('return [...document.querySelectorAll("td.entry:nth-child(3)")].map((each) => each.style.cssText)')
        assert colours[0] == colours[1] == colours[2] != colours[3]
        shown = 'return document.body.innerText'
        assert 'prev_log_index' not in window.run(shown) and 'durable' not in window.run(shown)
        window.run('document.querySelector("#now summary").click(); document.querySelector(".card summary").click()')
        assert 'prev_log_index' in window.run(shown) and 'durable' in window.run(shown)
        assert not window.complaints()


def votes_are_counted_and_the_liar_is_marked() -> None:
    with browser.Browser(1280, 800) as window:
        for name, phases, tallies in (('pbft', ['pre-prepare', 'prepare', 'commit'], 8),
                                      ('hotstuff', ['prepare', 'vote', 'pre-commit', 'vote', 'commit', 'vote', 'decide'], 3)):
            window.open(page_of(name, name))
            assert texts(window, '.phases .title') == phases
            assert not texts(window, '.tally.accepted') and not texts(window, '.lane.liar')
            window.run('document.querySelectorAll(".head button")[1].click()')
            assert len(texts(window, '.tally.accepted')) == tallies, name
            assert not texts(window, '.tally .open'), name
        for name in ('pbft_lying_primary', 'hotstuff_lying_leader'):
            window.open(page_of(name, name))
            assert texts(window, '.lane.liar .name') == ['n1']
            while not texts(window, '.head h2')[0].startswith('Change'):
                before = window.run(NOW), texts(window, '.head h2')
                window.run('document.querySelectorAll(".head button")[1].click()')
                assert (window.run(NOW), texts(window, '.head h2')) != before, f'{name} has no change of leader'
            assert texts(window, '.tally.accepted[data-node="2"]'), name
        assert not window.complaints()


def a_rumour_reaches_a_crowd() -> None:
    with browser.Browser(1280, 800) as window:
        window.open(page_of('rumour', 'rumour'))
        assert len(texts(window, '#ring .node')) == 120 and len(texts(window, '.node.knows')) == 1
        play_until(window, '.telling:nth-child(40)', 5)
        knowing = len(texts(window, '.node.knows'))
        assert 40 < knowing < 120 and f': {knowing} of 120' in texts(window, '.counts')[0]
        assert window.run('return document.querySelector(".so-far").getAttribute("d").split("V").length') == knowing + 1
        go(window, 1e9)
        assert len(texts(window, '.node.knows')) == 120
        assert not window.complaints()


def a_secret_chain_undoes_final_blocks() -> None:
    with browser.Browser(1280, 800) as window:
        window.open(page_of('pow_double_spend', 'spend'))
        assert texts(window, '.block.undone') and not texts(window, '.block.undone.liar')
        assert sorted(texts(window, '.pays')) == ['$ back', '$ merchant']
        go(window, 0)
        play_until(window, '.finality[data-height="1"]', 20)
        assert texts(window, '.block.secret') and not texts(window, '.block.undone')
        assert len(texts(window, '.node.liar')) == 3
        assert not window.complaints()


def a_failed_expectation_ends_the_page_and_text_stays_text() -> None:
    markup = '</script><img/src=größe>'
    scenario, page = os.path.join(FOLDER, 'mine.txt'), os.path.join(FOLDER, 'mine.html')
    with open(scenario, 'w', encoding='utf-8') as out:
        out.write(f'gossip rumour\nnodes 3\npublish 1 <img/src=k> <img/src=v>\n# {markup} für alle\n'
                  f'protocol raft\nnodes 3\nelect\npropose 1 {markup}\nsettle\nexpect committed 2 <img/src=y>\npropose 1 later\n')
    done = subprocess.run([QUORATE, 'lab', 'show', scenario, '--out', page], capture_output=True, text=True, timeout=120, check=False)
    assert done.returncode == 1 and 'line 10' in done.stdout, done
    with browser.Browser(1280, 800) as window:
        window.open(page)
        reason = texts(window, '#failure')[0]
        assert 'line 10, "expect committed 2 <img/src=y>"' in reason and f'it is {markup}' in reason
        assert texts(window, '#chapter') == [f'{markup} für alle']
        assert texts(window, '.entry span') == ['no-op', markup] * 3
        assert not texts(window, 'img')
        go(window, 0)
        assert '<img/src=k> = <img/src=v>' in texts(window, '.counts')[0] and not texts(window, 'img')
        assert not window.complaints()


def every_family_is_shown_at_any_width():
    pages = [page_of(name, name) for name in ('raft_figure_8', 'two_phase_blocked', 'basic_paxos', 'anti_entropy', 'swim',
                                              'pow_double_spend', 'pbft', 'hotstuff')]
    for width, height in ((1280, 800), (400, 860)):
        with browser.Browser(width, height) as window:
            for page in pages:
                window.open(page)
                window.run('document.querySelector("input[type=range]").focus()')
                for _ in range(3):
                    window.press(RIGHT)
                name = os.path.basename(page)[:-5]
                assert window.run('return document.querySelectorAll("#ring .node").length') > 1, name
                assert window.run(CUT_OFF) == [], f'{name} at {width} pixels'
                assert not window.complaints(), name
                if 'PICTURES' in os.environ:
                    window.picture(os.path.join(os.environ['PICTURES'], f'{name}-{width}.png'))


def main():
    if not browser.there:
        print('NOT RUN: the page that shows runs was looked at in no browser. Chromium and its driver are not here: '
              'tools/install-dependencies --checks\n0 passed, 0 failed')
        return 0
    return run([a_failing_run_opens_at_its_violation, one_goes_anywhere_in_a_long_run,
                the_logs_of_figure_8_stand_side_by_side, votes_are_counted_and_the_liar_is_marked, a_rumour_reaches_a_crowd,
                a_secret_chain_undoes_final_blocks, a_failed_expectation_ends_the_page_and_text_stays_text,
                every_family_is_shown_at_any_width])


if __name__ == '__main__':
    try:
        sys.exit(main())
    finally:
        shutil.rmtree(FOLDER, ignore_errors=True)
