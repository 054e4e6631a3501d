import type { BlockFact } from './film';
import { History } from './history';
import { grouped, type Act } from './picture';
import type { Run } from './run';

export interface Block extends BlockFact {
  made: number; // moments: when a node had it first,
  shown: number; // when an honest one did; Infinity: never
  final: Map<number, number>; // and when each honest node took it for final
  lane: number;
  pays: string; // to whom, if an attacker spends the same coin otherwise in another block
}

const hidden = 50; // ms: a block that no honest node has for so long was not merely on its way

// All blocks of a run, and where each node stands among them.
export class Blocks {
  readonly all = new Map<string, Block>(); // parents first
  readonly heads = new Map<number, History<Block | undefined>>();
  readonly finalHeight = new Map<number, History<number>>(); // of the honest nodes
  readonly slashed = new Map<number, number>(); // since which moment
  lanes = 1;

  constructor(
    private readonly run: Run,
    act: Act,
  ) {
    for (const { node, moment, is } of run.eventsOf(act, 'block')) {
      if (!this.all.has(is.id)) this.all.set(is.id, { ...is, made: moment, shown: Infinity, final: new Map(), lane: 0, pays: '' });
      const block = this.all.get(is.id)!;
      if (!run.lies(node)) block.shown = Math.min(block.shown, moment);
    }
    for (const { event, node, moment, is } of run.eventsOf(act, 'head', 'final')) {
      const block = this.all.get(is);
      if (block) event === 'head' ? this.follow(node, moment, block) : this.finalise(node, moment, block);
    }
    for (const { is, moment } of run.eventsOf(act, 'slashed')) this.slashed.set(is, this.slashed.get(is) ?? moment);
    this.findDoubleSpends();
    this.layOut();
  }

  // The chain that each honest node follows.
  chains(moment: number): Map<number, Set<Block>> {
    const chains = new Map<number, Set<Block>>();
    for (const [node, head] of this.heads) {
      if (this.run.lies(node)) continue;
      const chain = new Set<Block>();
      for (let block = head.at(moment); block && !chain.has(block); block = this.all.get(block.parent)) chain.add(block);
      chains.set(node, chain);
    }
    return chains;
  }

  keptSecret(block: Block): boolean {
    return this.run.lies(block.producer) && (this.run.times[block.shown] ?? Infinity) - this.run.times[block.made]! > hidden;
  }

  private follow(node: number, moment: number, block: Block): void {
    if (!this.heads.has(node)) this.heads.set(node, new History<Block | undefined>(undefined));
    this.heads.get(node)!.set(moment, block);
  }

  private finalise(node: number, moment: number, block: Block): void {
    if (this.run.lies(node)) return;
    if (!block.final.has(node)) block.final.set(node, moment);
    if (!this.finalHeight.has(node)) this.finalHeight.set(node, new History(0));
    this.finalHeight.get(node)!.set(moment, block.height);
  }

  private findDoubleSpends(): void {
    const payments = [...this.all.values()].flatMap((block) => block.payments.map(([coin, to]) => ({ block, coin, to })));
    for (const [coin, rivals] of grouped(payments, (each) => each.coin)) {
      if (!coin.startsWith('genesis/cheat') || new Set(rivals.map((each) => each.to)).size < 2) continue;
      for (const { block, to } of rivals) block.pays = block.pays === '' ? to.split('/')[0]! : 'twice';
    }
  }

  // A branch keeps its lane for the whole run, so nothing jumps. The longest public one goes straight on.
  private layOut(): void {
    const blocks = [...this.all.values()].sort((a, b) => b.height - a.height);
    const children = grouped(blocks, (block) => (this.all.has(block.parent) ? block.parent : ''));
    const reach = new Map<Block, number>();
    for (const block of blocks) reach.set(block, Math.max(block.height, ...(children.get(block.id) ?? []).map((each) => reach.get(each)!)));
    for (const rivals of children.values())
      rivals.sort((a, b) => Number(this.keptSecret(a)) - Number(this.keptSecret(b)) || reach.get(b)! - reach.get(a)!);
    const taken: [number, number][][] = []; // heights, in each lane
    const starts = [...(children.get('') ?? [])];
    for (const start of starts) {
      const branch: Block[] = [];
      for (let block: Block | undefined = start; block; block = children.get(block.id)?.[0]) {
        branch.push(block);
        starts.push(...(children.get(block.id)?.slice(1) ?? []));
      }
      const [from, to] = [start.height - 1, branch.at(-1)!.height];
      let lane = 0;
      while (taken[lane]?.some(([a, b]) => a < to && from < b)) ++lane;
      (taken[lane] ??= []).push([from, to]);
      for (const block of branch) block.lane = lane;
    }
    this.lanes = Math.max(taken.length, 1);
  }
}
