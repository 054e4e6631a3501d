// What the views are made of. Text only ever becomes text nodes.
import { html, type Attributes, type Child } from '../../../testing/lab/viewer/dom';
import type { Fact, Level, Overview, Session } from './api';

// What the views share.
export interface Shared {
  session: Session;
  overview?: Overview;
  span: 'minutes' | 'hour';
  find: string; // among the keyspaces
  refresh(): void;
}

export interface View {
  readonly element: HTMLElement;
  draw(): void;
  poll?(): Promise<void>; // about once a second, while it is shown
}

// Changes what differs and leaves the rest, so that focus, selection and scrolling outlast each update.
export function update(parent: Element, ...children: Child[]): void {
  const wanted = children.filter((each) => !!each).map((each) => (typeof each === 'string' ? new Text(each) : (each as Node)));
  wanted.forEach((fresh, at) => {
    const old = parent.childNodes[at];
    if (!old) parent.append(fresh);
    else if (old.nodeName !== fresh.nodeName || keyOf(old) !== keyOf(fresh)) old.replaceWith(fresh);
    else if (old instanceof HTMLElement || old instanceof SVGElement) follow(old, fresh as HTMLElement);
    else if (old.nodeValue !== fresh.nodeValue) old.nodeValue = fresh.nodeValue;
  });
  while (parent.childNodes.length > wanted.length) parent.lastChild!.remove();
}

// A button that comes to mean something else must not keep the focus.
function keyOf(node: Node): string | null {
  return node instanceof Element ? node.getAttribute('data-key') : null;
}

function follow(old: HTMLElement | SVGElement, fresh: HTMLElement): void {
  for (const name of old.getAttributeNames()) if (!fresh.hasAttribute(name)) old.removeAttribute(name);
  for (const { name, value } of fresh.attributes) {
    if (old.getAttribute(name) === value) continue;
    if (name === 'style') old.style.cssText = value;
    else old.setAttribute(name, value);
  }
  old.onclick = fresh.onclick;
  update(old, ...fresh.childNodes);
}

export function button(says: string, act: () => void, attributes: Attributes = {}): HTMLButtonElement {
  const made = html('button', { type: 'button', ...attributes }, says);
  made.onclick = act;
  return made;
}

export function choice<T>(label: string, options: [T, string][], chosen: T, choose: (value: T) => void): HTMLElement {
  const buttons = options.map(([value, says]) => button(says, () => choose(value), { 'aria-pressed': String(value === chosen) }));
  return html('div', { class: 'choice', role: 'group', 'aria-label': label }, ...buttons);
}

// Each level has its own shape, too.
export function sign(level: Level): HTMLElement {
  return html('i', { class: `sign ${level}`, role: 'img', 'aria-label': level });
}

export function card(title: string, name: string, ...children: Child[]): HTMLElement {
  return html('section', { class: `card ${name}`, 'aria-label': title }, html('h2', {}, title), ...children);
}

export function facts(all: Fact[]): HTMLElement {
  return html('dl', {}, ...all.map((each) => html('div', {}, html('dt', {}, each.name), html('dd', {}, each.value))));
}

export function empty(says: string): HTMLElement {
  return html('p', { class: 'empty' }, says);
}

// A heading that begins with > is that of numbers, and one with ? is left out on a narrow screen.
export function table(headings: string[], rows: Child[][]): HTMLElement {
  const looks = headings.map((each) => `${each.includes('>') ? 'number' : ''} ${each.includes('?') ? 'extra' : ''}`);
  const head = html('tr', {}, ...headings.map((each, at) => html('th', { scope: 'col', class: looks[at] }, each.replace(/^[>?]+/, ''))));
  const body = rows.map((cells) => html('tr', {}, ...cells.map((cell, at) => html('td', { class: looks[at] }, cell))));
  return html('div', { class: 'wide' }, html('table', {}, html('thead', {}, head), html('tbody', {}, ...body)));
}

// The dashboard at an address that another node has told.
export function dashboardAt(url: string): string | undefined {
  return /^https?:\/\/[\w.:[\]-]+(\/|$)/.test(url) && URL.canParse(url) ? new URL('/ui/', url).href : undefined;
}

export function namer(overview: Overview): (id: string) => string {
  const names = new Map(overview.nodes.map((each) => [each.id, each.name]));
  return (id) => names.get(id) ?? id;
}
