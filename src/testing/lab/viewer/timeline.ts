import { html, svg } from './dom';
import { clock } from './happening_text';
import { milestones } from './list';
import type { Player } from './player';
import type { Run } from './run';

const width = 1000;
const height = 40;
const lanes = 3; // of faults that overlap

// The whole run at a glance, and a handle that goes anywhere in it.
export class Timeline {
  readonly element: HTMLElement;
  private readonly handle: HTMLInputElement;

  constructor(private readonly player: Player) {
    const { run } = player;
    this.handle = html('input', { type: 'range', min: 0, max: Math.max(run.end, 0.001), step: 'any', 'aria-label': 'Time' });
    this.handle.addEventListener('input', () => {
      player.playing = false;
      player.seek(Number(this.handle.value));
    });
    this.element = html('div', { class: 'timeline' }, picture(run), this.handle);
  }

  draw(): void {
    this.handle.value = String(this.player.time);
    this.handle.setAttribute('aria-valuetext', clock(this.player.time));
  }
}

function picture(run: Run): SVGElement {
  const x = (time: number) => (run.end === 0 ? 0 : (time / run.end) * width);
  const drawing = svg('svg', { viewBox: `0 0 ${width} ${height}`, preserveAspectRatio: 'none', 'aria-hidden': 'true' });
  drawing.append(svg('path', { class: 'traffic', d: traffic(run) }));
  run.faults.forEach((fault, i) => {
    const wide = Math.max(x(fault.until) - x(fault.from), 2);
    drawing.append(svg('rect', { class: 'fault', x: x(fault.from), width: wide, y: 1 + (i % lanes) * 4, height: 3 }));
  });
  for (const each of run.happenings) {
    if (!milestones.has(each.kind) || each.kind === 'fault') continue;
    const at = x(run.times[each.moment] ?? 0);
    drawing.append(svg('line', { class: each.kind, x1: at, x2: at, y1: each.kind === 'failure' ? 0 : 16, y2: height }));
  }
  return drawing;
}

// How many messages are sent, from left to right.
function traffic(run: Run): string {
  const columns = 250;
  const count = new Array<number>(columns).fill(0);
  for (const message of run.messages) {
    const column = Math.min(columns - 1, Math.floor((message.sent / (run.end || 1)) * columns));
    count[column]!++;
  }
  const most = Math.max(...count, 1);
  const points = count.map((each, i) => `${((i + 0.5) / columns) * width},${height - (each / most) * (height - 16)}`);
  return `M0,${height} L${points.join(' L')} L${width},${height} Z`;
}
