// Builds positions of the Raft lab, by name or at random.
import { experiments } from '../../../console/lab/experiments/experiments.ts';
import type { Lab } from '../../../console/lab/lab.ts';
import { replay, type Position } from '../../../console/lab/position.ts';
import { seededRandom } from '../../store/consensus/raft/simulation.ts';

export const positionAt = (name: string, step = 0, ...commands: string[]): Position => ({
  experiment: experiments.find((it) => it.name === name)!,
  step,
  commands,
});

export const labAt = (...args: Parameters<typeof positionAt>): Lab => replay(positionAt(...args));

const starts = experiments.flatMap(({ name, steps }) =>
  Array.from({ length: steps.length + 1 }, (_, step) => positionAt(name, step)),
);
const startsWithRule = starts.filter((start) => replay(start).isRuleOn);
const startsWithoutRule = starts.filter((start) => !startsWithRule.includes(start));

interface RandomOptions {
  readonly length: number;
  readonly switchesRule: boolean;
  readonly onCommand?: (lab: Lab) => void;
}

/** Leaves a random experiment at a random step, and runs commands that the buttons offer. */
export function playAtRandom(seed: number, { length, switchesRule, onCommand }: RandomOptions) {
  const random = seededRandom(seed);
  const below = (count: number): number => Math.floor(random() * count);
  const pick = <T>(items: readonly T[]): T => items[below(items.length)];
  // Random commands rarely build figure 8, so most lists without the rule start in its last part.
  const start = pick(switchesRule && random() < 0.75 ? startsWithoutRule : startsWithRule);
  const lab = replay(start);
  const commands: string[] = [];
  let messages = lab.listMessages();
  onCommand?.(lab);
  while (commands.length < length) {
    const member = 1 + below(start.experiment.logs.length);
    const message = pick(messages)?.id;
    const command = pick(
      pick([
        [`deliver ${message}`, `deliver ->${member}`, 'deliver'],
        [`deliver ${message}`, 'deliver', 'stabilize', `drop ${message}`, 'drop'],
        [`write ${member}`, `heartbeat ${member}`, `restart ${member}`],
        [`timeout ${member}`, `timeout ${member}`, `crash ${member}`, 'wait', 'tick'],
        [`separate ${member}`, `rejoin ${member}`, `rejoin ${member}`, 'heal'],
        [`restart ${member}`, ...(switchesRule ? [random() < 0.9 ? 'rule off' : 'rule on'] : [])],
      ]),
    );
    if (!lab.allows(command)) continue;
    lab.startRecording();
    lab.run(command);
    commands.push(command);
    messages = lab.listMessages();
    onCommand?.(lab);
  }
  return { lab, position: { ...start, commands } };
}
