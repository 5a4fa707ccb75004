// The whole state of the lab. Each change replays it from the start, so Undo and links need no more.
import { commandsBefore, type Experiment } from './experiments/experiment.ts';
import { Lab } from './lab.ts';

export interface Position {
  readonly experiment: Experiment;
  /** The number of the experiment's steps that have run. */
  readonly step: number;
  /** The student's own commands after that step. */
  readonly commands: readonly string[];
}

/** This bounds the time of a replay and the length of a link. */
export const maxCommands = 1000;

export class ImpossibleCommand extends Error {}

export const startOf = (experiment: Experiment): Position => ({
  experiment,
  step: 0,
  commands: [],
});

/**
 * Returns the position before the last action, or undefined at the start. A position does not say
 * where a play began, but only a play gives ticks, so those count as one action with their deliveries.
 */
export function positionBefore({ experiment, step, commands }: Position): Position | undefined {
  if (commands.length === 0) return step > 0 ? { experiment, step: step - 1, commands } : undefined;
  const lastByHand = commands.findLastIndex((it) => it !== 'tick' && it !== 'deliver');
  // Without a tick, the index is -1, which removes the last command.
  return {
    experiment,
    step,
    commands: commands.slice(0, commands.indexOf('tick', lastByHand + 1)),
  };
}

/** Returns the last command or step of a position, and the position from which it ran. */
export function lastActionOf({ experiment, step, commands }: Position): {
  readonly from: Position;
  readonly commands: readonly string[];
} {
  if (commands.length > 0)
    return {
      from: { experiment, step, commands: commands.slice(0, -1) },
      commands: commands.slice(-1),
    };
  const last = experiment.steps[step - 1];
  const from = { experiment, step: last?.rewindsTo ?? Math.max(0, step - 1), commands };
  return { from, commands: last?.commands ?? [] };
}

/**
 * Returns the lab at a position, with the events of the last command or step.
 * @throws {ImpossibleCommand}
 */
export function replay({ experiment, step, commands }: Position): Lab {
  const actions = [
    commandsBefore(experiment, step),
    experiment.steps[step - 1]?.commands ?? [],
    ...commands.map((command) => [command]),
  ];
  const lab = new Lab(experiment);
  for (const [n, action] of actions.entries()) {
    if (n === actions.length - 1) lab.startRecording();
    for (const command of action) {
      if (!lab.allows(command)) throw new ImpossibleCommand(command);
      lab.run(command);
    }
  }
  return lab;
}
