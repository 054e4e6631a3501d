// Bytes, numbers and times in words.

// What would hide itself, or turn the text around it, is spelt out.
export function visible(text: string): string {
  return text.replace(/[\x00-\x08\x0b-\x1f\x7f-\x9f\u061c\u200b\u200e\u200f\u2028-\u202e\u2066-\u2069\ufeff]/g, (each) => {
    const code = each.charCodeAt(0);
    return code < 0x80 ? `\\x${hex(code)}` : `\\u${code.toString(16).padStart(4, '0')}`;
  });
}

const hex = (byte: number): string => byte.toString(16).padStart(2, '0');

export function base64(text: string): string {
  return btoa(Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte)).join(''));
}

// Exactly what the bytes say; undefined if they are no UTF-8. `cut`: they may end within a character.
export function decoded(bytes: string, cut = false): string | undefined {
  try {
    const all = Uint8Array.from(atob(bytes), (each) => each.charCodeAt(0));
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(all, { stream: cut });
  } catch {
    return undefined;
  }
}

export function shown(bytes: string, cut = false): string {
  return visible(decoded(bytes, cut) ?? atob(bytes).replace(/[\x80-\xff]/g, (each) => `\\x${hex(each.charCodeAt(0))}`));
}

export function oneLine(bytes: string): string {
  return shown(bytes).replaceAll('\n', '\\n').replaceAll('\t', '\\t');
}

export function count(number: number): string {
  if (number >= 1e6) return `${(number / 1e6).toFixed(1)} M`;
  return number.toLocaleString('en', { maximumFractionDigits: number < 10 ? 1 : 0 });
}

export function time(ms: number): string {
  if (ms >= 172_800_000) return `${Math.floor(ms / 86_400_000)} days`;
  if (ms >= 7_200_000) return `${Math.floor(ms / 3_600_000)} h`;
  if (ms >= 120_000) return `${Math.floor(ms / 60_000)} min`;
  const [number, unit] = ms >= 1000 ? [ms / 1000, 's'] : [ms, 'ms'];
  return `${Number(number.toFixed(number < 1 ? 2 : number < 10 ? 1 : 0))} ${unit}`;
}

export function size(bytes: number): string {
  const power = Math.min(Math.floor(Math.log10(Math.max(bytes, 1)) / 3), 6);
  return `${count(bytes / 1000 ** power)} ${['B', 'kB', 'MB', 'GB', 'TB', 'PB', 'EB'][power]}`;
}

export function clock(at: number): string {
  return new Date(at).toLocaleTimeString('en-GB');
}
