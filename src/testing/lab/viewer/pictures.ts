import { Blocks } from './blocks';
import { Curve } from './curve';
import { Grid } from './grid';
import { subjectsOf } from './news';
import { Phases } from './phases';
import type { Act, Picture } from './picture';
import type { Player } from './player';
import { roundsOf } from './rounds';
import { Tree } from './tree';

// What happens in an act tells its family. Agreement and atomic commit have the ring alone.
export function picturesOf(player: Player, act: Act): Picture[] {
  const { run } = player;
  if (run.eventsOf(act, 'block').length > 0) return [new Tree(player, new Blocks(run, act))];
  const subjects = subjectsOf(run, act);
  if (subjects.length > 0) return [new Curve(player, subjects)];
  const rounds = roundsOf(run, act);
  if (rounds.length > 0) return [new Phases(player, rounds), new Grid(player, act)];
  const hasLog = run.eventsOf(act, 'state').some((each) => /\b(log|slots)=\(|, history |^decided=/.test(each.says));
  return hasLog ? [new Grid(player, act)] : [];
}
