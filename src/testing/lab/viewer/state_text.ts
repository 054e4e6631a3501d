// What a protocol says of itself, taken apart: "raft n1 follower term=3 log=(0,5]" has a headline and two values.
export interface StateText {
  headline: string;
  values: [string, string][];
  parts: string[]; // in square brackets, one for each slot, say
}

export function readState(text: string): StateText {
  const found: StateText = { headline: '', values: [], parts: [] };
  const rest = text.replace(/\[([^\]]*=[^\]]*)\]/g, (_all, part: string) => {
    found.parts.push(part);
    return '';
  });
  const words: string[] = [];
  for (const word of rest.split(' ').filter((each) => each !== '')) {
    const equals = word.indexOf('=');
    if (equals > 0) found.values.push([word.slice(0, equals).replaceAll('_', ' '), word.slice(equals + 1)]);
    else words.push(word);
  }
  const names = new Set(found.values.map(([name]) => name));
  if (names.size !== found.values.length) return { headline: text, values: [], parts: [] }; // of someone with two faces
  found.headline = words.join(' ').replace(/^[a-z_]+ n\d+( |$)/, ''); // the protocol and the node are known
  return found;
}
