import { html } from './dom';

// A part of a run with one protocol, in moments: `from` belongs to it and `until` does not.
export interface Act {
  from: number;
  until: number;
}

// What the textbooks draw of a family of protocols.
export interface Picture {
  readonly element: HTMLElement;
  readonly opens?: number; // the first moment with something to see
  readonly pace?: number; // ms of the run in a second, where single messages do not matter
  readonly dye?: Dye;
  draw(width: number): void;
}

// What a picture adds to the ring.
export interface Dye {
  colour(node: number, moment: number): string | undefined;
  paths(moment: number): [number, number][];
}

// What the signs of a picture mean: pairs of a class and its words.
export function key(...signs: [string, string][]): HTMLElement {
  return html('p', { class: 'key' }, ...signs.map(([name, says]) => html('span', {}, html('i', { class: name }), says)));
}

export function hue(number: number): string {
  return `var(--hue-${number % 6})`;
}

export function grouped<T, K>(all: Iterable<T>, by: (each: T) => K): Map<K, T[]> {
  const groups = new Map<K, T[]>();
  for (const each of all) {
    const group = groups.get(by(each));
    if (group) group.push(each);
    else groups.set(by(each), [each]);
  }
  return groups;
}
