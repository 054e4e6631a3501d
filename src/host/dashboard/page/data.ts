// The browser of keys, znodes, services and blocks. Where it stands is in the fragment: #data:SHELF:FOLDER:KEY.
import { html, type Child } from '../../../testing/lab/viewer/dom';
import { call, Refused, type Feed, type Hot, type Listing, type Row, type Session, type Shelf } from './api';
import { Detail } from './detail';
import { button, card, choice, empty, sign, update, type Shared, type View } from './parts';
import { clock, count, oneLine, shown } from './text';

const enough = 50; // rows
const mostCalls = 25; // for one page. Each looks at a bounded part of the store

export class Data implements View {
  readonly element: HTMLElement;
  private readonly head = html('div', { class: 'between' });
  private readonly search = html('input', { type: 'search', placeholder: 'Search', 'aria-label': 'Search', maxlength: 64 });
  private readonly list = html('div');
  private readonly side = html('div', { class: 'side' });
  private readonly detail = new Detail((key) => this.go(this.link(this.folder, key)));
  private shelf: Shelf | undefined;
  private folder = '';
  private key = '';
  private pages = ['']; // where each begins, up to the present one
  private listing: (Listing & { calls: number }) | string | undefined; // or why there is none
  private turn = 0; // another one when something else is listed
  private fresh = new Set<string>();
  private changes: (Row & { at: number })[] = [];
  private feed: Feed | undefined;

  constructor(private readonly shared: Shared) {
    this.search.oninput = () => this.turnTo(['']);
    const browser = html('section', { class: 'card browser', 'aria-label': 'Rows' }, this.head, this.search, this.list);
    browser.onkeydown = (event) => {
      const stops = [this.search, ...this.list.querySelectorAll<HTMLElement>('.row > :first-child')];
      const by = { ArrowUp: -1, ArrowDown: 1 }[event.key];
      const at = stops.indexOf(event.target as HTMLElement);
      if (!by || at < 0) return;
      stops[at + by]?.focus();
      event.preventDefault();
    };
    this.element = shared.session.shelves.length === 0 ? card('Data', '', empty('This keyspace lets nothing be browsed.')) : html('div', { class: 'data' }, browser, this.detail.element, this.side);
  }

  draw(): void {
    const { shelves } = this.shared.session;
    const [, name, folder = '', key = ''] = location.hash.split(':');
    const shelf = shelves.find((each) => each.name === name) ?? shelves[0];
    if (!shelf) return;
    if (shelf.name !== this.shelf?.name || valid(folder) !== this.folder) {
      [this.shelf, this.folder, this.changes, this.feed, this.search.value] = [shelf, valid(folder), [], undefined, ''];
      this.turnTo(['']);
    }
    if (this.key !== (this.key = valid(key)) && this.key && innerWidth < 800) this.detail.element.scrollIntoView();
    this.detail.choose(shelf.name, this.key);
    update(
      this.head,
      shelves.length === 1 ? html('h2', {}, shelf.name) : choice('Shelves', shelves.map((each) => [each.name, each.name]), shelf.name, (chosen) => this.go(`#data:${chosen}`)),
      shelf.editable ? button('New', () => this.detail.create(this.folder)) : html('small', { class: 'soft' }, 'read-only'),
    );
    const focused = this.list.contains(document.activeElement);
    update(this.list, shelf.separator !== '' && this.crumbs(shelf), ...this.rows());
    if (focused && !this.list.contains(document.activeElement)) this.list.focus();
    const own = this.shared.overview?.keyspaces[0]?.whole;
    const writes = shelves.find((each) => each.separator !== '') ?? shelf;
    update(this.side, this.live(), this.hot('Hot keys', own?.hot_keys ?? [], (each) => this.link('', each, writes)), this.hot('Hot ranges', own?.hot_ranges ?? [], (each) => writes.separator && this.link(each, '', writes)));
  }

  async poll(): Promise<void> {
    if (!this.shelf) return;
    const [session] = await Promise.all([call<Session>('session'), this.load(), this.follow(), this.detail.poll()]);
    this.shared.session.shelves = session.shelves;
    this.draw();
  }

  // A search that takes many calls is not repeated by itself.
  private async load(): Promise<void> {
    const { turn, listing: before } = this;
    if (typeof before === 'object' && before.calls > 3) return;
    let listing: typeof before = { rows: [], next: this.pages.at(-1)!, calls: 0 };
    try {
      do {
        const part: Listing = await call('list', { shelf: this.shelf!.name, folder: this.folder, search: this.search.value, from: listing.next });
        if (turn !== this.turn) return;
        listing = { rows: [...listing.rows, ...part.rows], next: part.next, calls: listing.calls + 1 };
      } while (listing.next !== '' && listing.rows.length < enough / 2 && listing.calls < mostCalls);
    } catch (error) {
      if (!(error instanceof Refused) || ![403, 410].includes(error.status)) throw error;
      listing = error.message;
    }
    if (turn !== this.turn) return;
    this.listing = listing;
    if (typeof before === 'object' && typeof listing === 'object') this.compare(before, listing);
  }

  // A row that a full page has pushed out, or pulled in, has not changed.
  private compare(before: Listing, now: Listing): void {
    const old = new Map(before.rows.map((each) => [each.key, JSON.stringify(each)]));
    const known = now.rows.findLastIndex((each) => old.has(each.key));
    const changed = now.rows.filter((each, at) => old.get(each.key) !== JSON.stringify(each) && (before.next === '' || known < 0 || at <= known));
    this.fresh = new Set(changed.map((each) => each.key));
    if (this.shelf!.has_changes) return;
    const kept = before.rows.map((each) => now.rows.some((row) => row.key === each.key));
    const gone = before.rows.filter((_, at) => !kept[at] && (now.next === '' || at < kept.lastIndexOf(true)));
    this.note([...changed, ...gone.map((each): Row => ({ ...each, preview: '', note: 'gone', level: 'critical' }))], Date.now());
  }

  private async follow(): Promise<void> {
    const { folder, feed: before } = this;
    if (!this.shelf!.has_changes) return;
    const feed = await call<Feed>('changes', { folder, since: before?.upto ?? 0 });
    if (folder !== this.folder || before !== this.feed) return;
    this.feed = feed;
    this.note(feed.rows, before ? Date.now() : 0);
  }

  private note(rows: Row[], at: number): void {
    const all = [...rows.map((each) => ({ ...each, at })).reverse(), ...this.changes];
    this.changes = all.filter((each, place) => all.findIndex(({ key }) => key === each.key) === place).slice(0, 7); // the latest of each key
  }

  private turnTo(pages: string[]): void {
    [this.pages, this.listing, this.fresh] = [pages, undefined, new Set()];
    this.list.tabIndex = -1;
    ++this.turn;
    this.shared.refresh();
  }

  private go(hash: string): void {
    location.hash = hash;
    this.shared.refresh();
  }

  private link(folder: string, key: string, shelf = this.shelf!): string {
    return `#data:${shelf.name}:${folder}:${key}`;
  }

  private crumbs({ name, separator }: Shelf): HTMLElement {
    const parts = atob(this.folder).split(separator).slice(0, -1);
    const links = parts.map((part, at) => html('a', { href: this.link(btoa(parts.slice(0, at + 1).join(separator) + separator), '') }, oneLine(btoa(part + separator))));
    return html('nav', { class: 'crumbs', 'aria-label': 'Folders' }, html('a', { href: this.link('', '') }, `all ${name}`), ...links);
  }

  private rows(): Child[] {
    const { listing, pages } = this;
    if (listing === undefined) return [empty('…')];
    if (typeof listing === 'string') return [empty(listing), pages.length > 1 && button('First page', () => this.turnTo(['']))];
    const nothing = listing.next !== '' ? 'Nothing so far. The next page looks further.' : this.search.value ? 'Nothing is found.' : 'There is nothing here.';
    const turner = html(
      'div',
      { class: 'between turner' },
      button('Previous', () => this.turnTo(pages.slice(0, -1)), { disabled: pages.length === 1 }),
      html('small', { class: 'soft' }, `page ${pages.length}`),
      button('Next', () => this.turnTo([...pages, listing.next]), { disabled: listing.next === '' }),
    );
    return [listing.rows.length === 0 ? empty(nothing) : html('ul', { class: 'rows' }, ...listing.rows.map((each) => this.row(each))), (pages.length > 1 || listing.next !== '') && turner];
  }

  private row(row: Row): HTMLElement {
    const name = oneLine(btoa(atob(row.key).slice(atob(this.folder).length))) || oneLine(row.key);
    const inside = this.link(row.item ? btoa(atob(row.key) + this.shelf!.separator) : row.key, row.item ? row.key : '');
    return html(
      'li',
      { class: `row ${this.fresh.has(row.key) ? 'fresh' : ''}`, 'data-key': row.key },
      html(
        'a',
        { href: row.folder ? inside : this.link(this.folder, row.key), class: row.folder ? 'folder' : '', 'aria-current': row.key === this.key && 'true' },
        html('b', {}, row.level !== 'note' && sign(row.level), name),
        html('small', {}, row.note),
        row.preview !== '' && html('code', {}, shown(row.preview, true)),
      ),
    );
  }

  private live(): HTMLElement {
    const lines = this.changes.map((each) =>
      html('li', { class: each.level }, html('a', { href: this.link(this.folder, each.key) }, oneLine(each.key)), html('small', {}, [each.note, each.at > 0 && clock(each.at)].filter(Boolean).join(' · '))),
    );
    const waits = this.shelf!.has_changes ? 'Writes appear here as they happen.' : 'Changes of the listed rows appear here.';
    return card('Live changes', 'live', lines.length > 0 ? html('ol', {}, ...lines) : empty(waits), !!this.feed?.skipped && html('small', { class: 'soft' }, 'More has changed than is shown.'));
  }

  private hot(title: string, all: Hot[], link: (key: string) => string): Child {
    const seen = all.filter((each) => each.key !== '' && each.writes >= 0.05);
    const bar = (each: Hot): HTMLElement =>
      html('li', { style: `--share: ${Math.round((100 * each.writes) / seen[0]!.writes)}%` }, html('a', { href: link(each.key) || undefined }, oneLine(each.key)), html('small', {}, `${count(each.writes)}/s`));
    return seen.length > 0 && card(title, 'hot', html('ol', {}, ...seen.slice(0, 5).map(bar)));
  }
}

// Anybody can write a fragment.
function valid(bytes: string): string {
  try {
    return btoa(atob(bytes));
  } catch {
    return '';
  }
}
