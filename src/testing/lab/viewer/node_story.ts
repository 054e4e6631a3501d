import { History } from './history';
import { LogStory } from './log_story';

export interface Allegiance {
  leader: number; // 0: none
  epoch: number;
}

// One node, at every moment of the run.
export class NodeStory {
  readonly alive = new History(false);
  readonly whyDown = new History('');
  readonly state = new History('');
  readonly follows = new History<Allegiance>({ leader: 0, epoch: 0 });
  readonly told = new History(''); // what it said last to its host: a decision, say
  readonly log = new LogStory();
  traitor = false;

  constructor(readonly id: number) {}

  // As classes of the style sheet.
  looks(moment: number): string {
    return [this.alive.at(moment) ? '' : 'down', this.leads(moment) ? 'leads' : '', this.traitor ? 'liar' : ''].join(' ');
  }

  leads(moment: number): boolean {
    return this.alive.at(moment) && this.follows.at(moment).leader === this.id;
  }
}
