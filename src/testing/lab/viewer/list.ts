import type { Colours } from './colours';
import { html } from './dom';
import { clock, hasFields, isShown, tell } from './happening_text';
import type { Player } from './player';
import type { Happening } from './run';

const around = 25; // rows before and behind the present one

export const milestones: ReadonlySet<string> = new Set(['node', 'leader', 'fault', 'phase', 'failure']);

// All that happened, of which the rows near the present are in the page. A row leads to its moment.
export class List {
  readonly element: HTMLElement;
  private readonly rows = html('ol');
  private readonly what = html('select', { 'aria-label': 'What to list' });
  private readonly search = html('input', { type: 'search', placeholder: 'Search', 'aria-label': 'Search' });
  private readonly fields = html('input', { type: 'checkbox' });
  private all: Happening[] = [];
  private shown: number | undefined;

  constructor(
    private readonly player: Player,
    private readonly colours: Colours,
    private readonly hidden: ReadonlySet<string>,
    private readonly choose: (node: number) => void,
  ) {
    const options = [
      ['all', 'All events'],
      ['milestones', 'Milestones'],
      ['clients', 'Clients'],
      ...[...player.run.nodes.keys()].sort((a, b) => a - b).map((id) => [String(id), `Node n${id}`]),
    ] as const;
    for (const [value, text] of options) this.what.append(html('option', { value: value! }, text!));
    this.what.addEventListener('change', () => this.choose(Number(this.what.value) || 0));
    this.search.addEventListener('input', () => this.redraw());
    this.fields.addEventListener('change', () => this.redraw());
    const filter = html('div', { class: 'filter' }, this.what, this.search, html('label', {}, this.fields, 'Fields'));
    this.element = html('div', { class: 'list' }, filter, this.rows);
    this.filter();
  }

  // The node whose doings are listed; 0: not one in particular.
  get node(): number {
    return Number(this.what.value) || 0;
  }

  set node(id: number) {
    if (id !== 0) this.what.value = String(id);
    else if (this.node !== 0) this.what.value = 'all';
  }

  draw(): void {
    const present = this.present();
    if (present === this.shown) return;
    this.shown = present;
    const first = Math.max(0, present - around);
    const some = this.all.slice(first, present + around);
    this.rows.replaceChildren(
      ...(some.length === 0 ? [html('li', { class: 'soft' }, 'No event matches.')] : []),
      ...some.map((each, i) => this.row(each, first + i === present)),
    );
    const row = this.rows.querySelector<HTMLElement>('.present');
    this.rows.scrollTop = row ? row.offsetTop - this.rows.clientHeight / 3 : 0;
  }

  redraw(): void {
    this.filter();
    this.shown = undefined;
    this.draw();
  }

  private row(happening: Happening, present: boolean): HTMLElement {
    const time = clock(this.player.run.times[happening.moment] ?? 0);
    const fields = this.fields.checked && hasFields(happening) && html('code', {}, happening.says);
    const button = html('button', { type: 'button' }, html('time', {}, time), tell(happening, this.colours), fields);
    button.addEventListener('click', () => this.player.show(happening.moment));
    return html('li', { class: present ? 'present' : '', 'aria-current': present && 'step' }, button);
  }

  private filter(): void {
    const what = this.what.value;
    const words = this.search.value.trim().toLowerCase();
    this.all = this.player.run.happenings.filter(
      (each) =>
        (what === 'all' ||
          (what === 'milestones' && milestones.has(each.kind)) ||
          (what === 'clients' && each.client !== undefined) ||
          (this.node !== 0 && (each.node === this.node || each.from === this.node))) &&
        isShown(each, this.hidden) &&
        (words === '' || each.says.toLowerCase().includes(words)),
    );
  }

  // The last that has happened.
  private present(): number {
    let low = 0;
    let high = this.all.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (this.all[middle]!.moment > this.player.moment) high = middle;
      else low = middle + 1;
    }
    return low - 1;
  }
}
