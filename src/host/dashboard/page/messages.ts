// Records a few seconds of a real keyspace, and plays them in the lab's player.
import { html } from '../../../testing/lab/viewer/dom';
import type { FilmEvent } from '../../../testing/lab/viewer/film';
import { call, pause, why, type Item } from './api';
import { button, update, type Shared, type View } from './parts';
import { base64, clock } from './text';

const untilLinkedAgain = 4000; // ms. A node that is still cut off can not hand in its recording

export class Messages implements View {
  readonly element: HTMLElement;
  private readonly keyspace = html('select', { 'aria-label': 'Keyspace' });
  private readonly length = html('select', { 'aria-label': 'Length' }, ...[1, 3, 10].map((each) => html('option', { value: each * 1000, selected: each === 3 }, `${each} s`)));
  private readonly buttons = html('div', { class: 'tools' });
  private readonly state = html('span', { class: 'soft', role: 'status' });
  private readonly stage = html('div', { class: 'card stage' });
  private records = false;

  constructor(private readonly shared: Shared) {
    this.stage.append(
      html(
        'div',
        { class: 'invitation' },
        html('h1', {}, 'The live cluster, message by message'),
        html('p', {}, 'Each member records what it sends, hears and writes. Then you play it, pause it, and step back.'),
        html('p', { class: 'soft' }, 'A recording has no values, and only the keys that you may see. Nothing is recorded until you ask.'),
      ),
    );
    this.element = html('div', { class: 'messages' }, html('div', { class: 'tools' }, this.keyspace, this.length, this.buttons, this.state), this.stage);
  }

  draw(): void {
    const { overview, session } = this.shared;
    const names = overview?.keyspaces.map((each) => each.whole.keyspace) ?? [session.keyspace];
    update(this.keyspace, ...names.toSorted((a, b) => +(b === session.keyspace) - +(a === session.keyspace) || a.localeCompare(b)).map((each) => html('option', { value: each }, each)));
    const press = (says: string, deed?: () => Promise<unknown>, least = 0): HTMLElement =>
      button(says, () => void this.record(deed, least), { class: deed ? '' : 'main', 'aria-disabled': String(this.records) });
    const leader = overview?.keyspaces.find((each) => each.whole.keyspace === this.keyspace.value)?.whole.leader;
    update(
      this.buttons,
      press('Record'),
      session.dev && session.shelves.some((each) => each.editable) && this.keyspace.value === session.keyspace && press('Record a write', () => this.write()),
      session.dev && !!leader && press('Record an election', () => call('dev', { deed: 'isolate', node: parseInt(leader, 16) }), untilLinkedAgain),
    );
  }

  private async write(): Promise<void> {
    const shelf = this.shared.session.shelves.find((each) => each.editable)!.name;
    const key = base64(shelf === 'znodes' ? '/hello' : 'hello');
    const { stamp } = await call<Item>('item', { shelf, key });
    await call('edit', { shelf, key, stamp, value: base64(`world at ${clock(Date.now())}`) });
  }

  private async record(deed: (() => Promise<unknown>) | undefined, least: number): Promise<void> {
    if (this.records) return;
    this.records = true;
    this.state.textContent = 'Recording …';
    this.draw();
    try {
      const ms = Math.max(Number(this.length.value), least);
      const [film] = await Promise.all([call<FilmEvent[]>('record', { keyspace: this.keyspace.value, ms }), deed && pause(500).then(deed)]);
      const frame = html('iframe', { src: 'player', title: 'The recording' });
      frame.onload = () => {
        frame.contentWindow!.postMessage(film, location.origin);
        frame.focus();
      };
      this.stage.replaceChildren(frame);
      this.state.textContent = `${film.filter((each) => each.event === 'send').length} messages, recorded at ${clock(Date.now())}`;
    } catch (error) {
      this.state.textContent = why(error);
    }
    this.records = false;
    this.draw();
  }
}
