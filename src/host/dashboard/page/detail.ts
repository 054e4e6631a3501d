// One item: its value, its older ones, and its editor.
import { html, type Child } from '../../../testing/lab/viewer/dom';
import { call, Refused, why, type Item, type Version } from './api';
import { difference, readable } from './difference';
import { button, empty, facts, sign, update } from './parts';
import { base64, clock, decoded, oneLine, size } from './text';

export class Detail {
  private readonly shows = html('div');
  private readonly editor = html('div');
  readonly element = html('section', { class: 'card detail', 'aria-label': 'The chosen item' }, this.editor, this.shows);
  private shelf = '';
  private key = '';
  private seen: Version[] = []; // while this page was open, where the model keeps no history
  private told = '';

  constructor(private readonly changed: (key: string) => void) {}

  choose(shelf: string, key: string): void {
    if (shelf === this.shelf && key === this.key) return;
    [this.shelf, this.key, this.seen, this.told] = [shelf, key, [], ''];
    this.close();
    update(this.shows, empty(key ? '…' : 'Choose a row to see it whole.'));
  }

  async poll(): Promise<void> {
    const { shelf, key } = this;
    if (!key) return;
    const item = await call<Item>('item', { shelf, key }).catch((error: unknown) => {
      if (error instanceof Refused && error.status === 403) return error.message;
      throw error;
    });
    const told = JSON.stringify(item);
    if (shelf !== this.shelf || key !== this.key || told === this.told) return;
    this.told = told;
    update(this.shows, ...(typeof item === 'string' ? [empty(item)] : this.parts(item)));
  }

  private parts(item: Item): Child[] {
    const [now] = item.versions;
    const value = now && decoded(now.value);
    if (now && now.value !== this.seen[0]?.value) this.seen = [{ ...now, label: `${now.label}, seen at ${clock(Date.now())}` }, ...this.seen.slice(0, 19)];
    const versions = item.versions.length > 1 ? item.versions : this.seen;
    const steps = versions.slice(1).map((before, at) => html('li', {}, html('small', {}, versions[at]!.label), difference(before, versions[at]!)));
    // A text area would change binary data, and the ends of lines.
    const typable = value !== undefined && !/[\r\0]/.test(value);
    return [
      html(
        'div',
        { class: 'between' },
        html('h3', {}, oneLine(this.key)),
        item.deletable && html('div', { class: 'tools' }, item.editable && typable && button('Edit', () => this.edit(this.key, value, item.stamp)), button('Delete', () => this.confirm(item.stamp))),
      ),
      !item.found && empty('It is not there.'),
      facts([...(now ? [{ name: 'size', value: size(now.size) }] : []), ...item.facts]),
      now && html('pre', { class: 'value', tabindex: 0 }, readable(now)),
      now && now.size > atob(now.value).length && html('p', { class: 'soft' }, `These are its first ${size(atob(now.value).length)}.`),
      ...item.sections.map((each) => html('div', { class: 'section' }, html('h4', {}, sign(each.level), each.title), facts(each.facts))),
      steps.length > 0 && html('h2', {}, 'Older values'),
      steps.length > 0 && html('ol', { class: 'steps' }, ...steps, html('li', {}, html('small', {}, versions.at(-1)!.label), html('pre', {}, readable(versions.at(-1)!)))),
      item.remark !== '' && html('p', { class: 'soft' }, item.remark),
    ];
  }

  create(folder: string): void {
    const name = html('input', { value: decoded(folder) ?? '', required: true });
    const value = html('textarea', { rows: 6 });
    this.form('Create', () => ({ key: base64(name.value), value: base64(value.value) }), html('label', {}, 'Key', name), html('label', {}, 'Value', value));
  }

  private edit(key: string, text: string, stamp: string): void {
    const value = html('textarea', { rows: 10 });
    value.value = text;
    this.form('Save', () => ({ key, stamp, value: base64(value.value) }), html('label', {}, oneLine(key), value));
  }

  private confirm(stamp: string): void {
    this.form('Delete', () => ({ key: this.key, stamp, delete: true }), html('p', {}, `Delete ${oneLine(this.key)}?`));
  }

  private form(verb: string, fields: () => { key: string }, ...inputs: HTMLElement[]): void {
    const problem = html('p', { class: 'problem', role: 'alert' });
    const form = html('form', {}, ...inputs, problem, html('div', { class: 'tools' }, html('button', { class: 'main' }, verb), button('Cancel', () => this.close())));
    form.onkeydown = (event) => void (event.key === 'Escape' && this.close());
    form.onsubmit = (event) => {
      event.preventDefault();
      const edit = fields();
      call('edit', { shelf: this.shelf, ...edit }).then(
        () => (this.close(), this.changed(edit.key)),
        (error: unknown) => (problem.textContent = why(error)),
      );
    };
    this.editor.replaceChildren(form);
    this.shows.hidden = true;
    form.querySelector<HTMLElement>('input, textarea, [type=button]')!.focus();
  }

  private close(): void {
    this.editor.replaceChildren();
    this.shows.hidden = false;
  }
}
