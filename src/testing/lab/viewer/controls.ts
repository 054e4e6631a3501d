import { html, svg } from './dom';
import { clock, isShown } from './happening_text';
import { milestones } from './list';
import type { Player } from './player';

// Each is drawn in a box of 16 by 16.
const icons = {
  play: 'M4 2 L14 8 L4 14 Z',
  pause: 'M4 2 H7 V14 H4 Z M10 2 H13 V14 H10 Z',
  back: 'M11 2 L4 8 L11 14 Z',
  forward: 'M5 2 L12 8 L5 14 Z',
  previous: 'M2 2 H4 V14 H2 Z M14 2 L6 8 L14 14 Z',
  next: 'M12 2 H14 V14 H12 Z M2 2 L10 8 L2 14 Z',
  slower: 'M3 7 H13 V9 H3 Z',
  faster: 'M3 7 H7 V3 H9 V7 H13 V9 H9 V13 H7 V9 H3 Z',
};

function icon(name: keyof typeof icons): SVGElement {
  return svg('svg', { viewBox: '0 0 16 16', 'aria-hidden': 'true' }, svg('path', { d: icons[name] }));
}

// Buttons, and the keys that do the same.
export class Controls {
  readonly element: HTMLElement;
  private readonly play = html('button', { type: 'button', class: 'play' });
  private readonly time = html('output', { class: 'time' });
  private readonly pace = html('output', { class: 'pace' });

  constructor(
    private readonly player: Player,
    private readonly hidden: ReadonlySet<string>,
  ) {
    const step = (by: 1 | -1) => () => this.step(by);
    const slower = () => player.faster(-1);
    const faster = () => player.faster(1);
    const toggle = () => player.toggle();
    this.play.addEventListener('click', toggle);
    this.element = html(
      'div',
      { class: 'controls' },
      html(
        'span',
        { class: 'steps' },
        button('previous', 'To the previous milestone (Shift+Left)', () => this.leap(-1)),
        button('back', 'One step back (Left)', step(-1)),
        this.play,
        button('forward', 'One step forward (Right)', step(1)),
        button('next', 'To the next milestone (Shift+Right)', () => this.leap(1)),
      ),
      this.time,
      html('span', { class: 'speed' }, button('slower', 'Slower (-)', slower), this.pace, button('faster', 'Faster (+)', faster)),
    );
    const keys: Record<string, () => void> = {
      ' ': toggle,
      ArrowLeft: step(-1),
      ArrowRight: step(1),
      'Shift+ArrowLeft': () => this.leap(-1),
      'Shift+ArrowRight': () => this.leap(1),
      Home: () => player.show(0),
      End: () => player.show(player.run.times.length - 1),
      '-': slower,
      '+': faster,
    };
    document.addEventListener('keydown', (event) => {
      const writes = event.target instanceof HTMLElement && event.target.matches('select, input[type=search]');
      const presses = event.key === ' ' && event.target instanceof HTMLButtonElement;
      const act = keys[(event.shiftKey && event.key.startsWith('Arrow') ? 'Shift+' : '') + event.key];
      if (!act || writes || presses || event.ctrlKey || event.metaKey || event.altKey) return;
      event.preventDefault();
      act();
    });
  }

  draw(): void {
    const { playing, time, speed } = this.player;
    const says = playing ? 'Pause' : 'Play';
    if (this.play.title !== `${says} (Space)`) {
      this.play.replaceChildren(icon(playing ? 'pause' : 'play'), says);
      this.play.title = `${says} (Space)`;
    }
    this.time.textContent = clock(time);
    this.pace.textContent = `${speed} ms a second`;
  }

  // To the next moment that the list tells of. In a scenario each one counts.
  private step(by: 1 | -1): void {
    const { run } = this.player;
    const told = (moment: number): boolean => run.happeningsAt(moment).some((each) => isShown(each, this.hidden));
    let moment = this.player.moment + by;
    while (!run.directed && moment > 0 && moment < run.times.length - 1 && !told(moment)) moment += by;
    this.player.show(moment);
  }

  private leap(direction: 1 | -1): void {
    const { run, moment } = this.player;
    const all = run.happenings.filter((each) => milestones.has(each.kind)).map((each) => each.moment);
    const there = direction === 1 ? all.find((each) => each > moment) : all.findLast((each) => each < moment);
    this.player.show(there ?? (direction === 1 ? run.times.length - 1 : 0));
  }
}

function button(name: keyof typeof icons, title: string, act: () => void): HTMLButtonElement {
  const made = html('button', { type: 'button', title, 'aria-label': title }, icon(name));
  made.addEventListener('click', act);
  return made;
}
