// The calls below /ui/api/ (server/dashboard/calls.cc). Times are in ms, and keys and values in base64.
import { base64, visible } from './text';

export type Level = 'fine' | 'note' | 'warning' | 'critical';
export type Reach = 'answers' | 'silent' | 'beyond' | 'down';

export interface Fact { name: string; value: string }
export interface Hot { key: string; writes: number } // no key: the viewer may not see it
export interface Finding { level: Level; kind: string; says: string; next: string; more: number }
export interface Member { node: string; votes: boolean; reach: Reach; lag: number | null; rejoining: boolean; url: string }
export interface Moment { at: number; writes: number; reads: number; write: number; slowest_write: number; read: number; flush: number }
export interface Process { node: number; runs: boolean; url: string; cut_from: number[] }
export interface Shelf { name: string; separator: string; editable: boolean; has_changes: boolean }
export interface Row { key: string; item: boolean; folder: boolean; preview: string; note: string; level: Level }
export interface Listing { rows: Row[]; next: string }
export interface Feed { rows: Row[]; upto: number; skipped: boolean }
export interface Version { label: string; value: string; size: number }

export interface NodeView {
  id: string;
  name: string;
  zone: string;
  duty: string;
  version: string;
  reach: Reach;
  replicas: number;
  leads: number;
  uptime: number;
  writes: number;
  reads: number;
  flush: number;
  bytes_on_disk: number;
  free_bytes: number;
  round_trips: number[]; // to each node. 0: not measured; below: no link
}

export interface Keyspace {
  whole: {
    keyspace: string;
    model: string;
    protocol: string;
    has_leaders: boolean;
    leader: string;
    epoch: number;
    asleep: boolean;
    byzantine: boolean;
    writes: number;
    bytes: number;
    quota: number;
    facts: Fact[];
    hot_keys: Hot[];
    hot_ranges: Hot[];
    shards: { keyspace: string; from: string }[];
  };
  members: Member[];
  spare: number;
  level: Level;
}

export interface Overview {
  self: string;
  at: number;
  verdict: Finding;
  findings: Finding[];
  nodes: NodeView[];
  keyspace_count: number;
  keyspaces: Keyspace[];
  step: number;
  span: number;
  moments: Moment[];
  events: { event: { at: number; level: Level; kind: string; keyspace: string; says: string }; seen_by: string[] }[];
  dev: Process[];
  open_ports: { keyspace: string; use: 'clients' | 'metrics' | 'peers'; urls: string[] }[];
}

export interface Session {
  keyspace: string;
  asks: 'nothing' | 'user' | 'token' | 'password';
  admitted: boolean;
  name: string;
  shelves: Shelf[];
  dev: boolean;
  protocols: string[];
}

export interface Item {
  found: boolean;
  editable: boolean;
  deletable: boolean;
  stamp: string;
  facts: Fact[];
  versions: Version[];
  remark: string;
  sections: { title: string; level: Level; facts: Fact[] }[];
}

export class Refused extends Error {
  constructor(
    readonly status: number, // 0: the node has not answered
    why: string,
  ) {
    super(why);
  }
}

// Only in memory: no URL, cookie or storage ever holds it.
let login = '';

export function logIn(name: string, secret: string): void {
  login = name + secret === '' ? '' : base64(`${name}\n${secret}`);
}

export function isLoggedIn(): boolean {
  return login !== '';
}

export async function call<T>(name: string, fields: object = {}, tries = 10): Promise<T> {
  let status = 0;
  let text = '';
  try {
    const headers: Record<string, string> = login ? { Authorization: `Bearer ${login}` } : {};
    const signal = AbortSignal.timeout(name === 'record' ? 30_000 : 10_000);
    const answer = await fetch(`api/${name}`, { method: 'POST', headers, body: JSON.stringify(fields), signal });
    text = await answer.text();
    status = answer.status;
  } catch {
    throw new Refused(0, 'The node does not answer.');
  }
  if (status === 503 && tries > 1) return pause(200).then(() => call(name, fields, tries - 1)); // nothing was done
  if (status !== 200 && !text.startsWith('{')) throw new Refused(status, visible(text.slice(0, 400)));
  const answer: unknown = JSON.parse(text, (_name, value: unknown) => (typeof value === 'string' ? visible(value) : value));
  if (status !== 200) throw new Refused(status, (answer as { error: string }).error);
  return answer as T;
}

export function pause(ms: number): Promise<void> {
  return new Promise((done) => setTimeout(done, ms));
}

export function why(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
