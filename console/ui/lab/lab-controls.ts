// The student's position in the lab, and what the buttons do to it.
import { computed, signal } from '@preact/signals';
import type { Experiment, ExperimentStep } from '../../lab/experiments/experiment.js';
import { experiments } from '../../lab/experiments/experiments.js';
import { parseLink } from '../../lab/link.js';
import { maxCommands, positionBefore, replay, startOf, type Position } from '../../lab/position.js';
import { looksSame } from './looks-same.js';

export const hasLeftScript = ({ experiment, commands }: Position): boolean =>
  experiment.steps.length > 0 && commands.length > 0;

export class LabControls {
  readonly position = signal(startOf(experiments[0]));
  readonly lab = computed(() => replay(this.position.value));
  /** The positions that Redo returns to, the nearest first. */
  readonly undone = signal<readonly Position[]>([]);
  readonly choices = signal<ReadonlyMap<ExperimentStep, number>>(new Map());
  /** A message about the last action, such as a link that did not open. */
  readonly notice = signal('');

  followLink(fragment: string): void {
    const link = parseLink(fragment);
    if (link.type === 'valid') this.goTo(link.position);
    else this.notice.value = `The link was not opened, because ${link.reason}.`;
  }

  goTo(position: Position, undone: readonly Position[] = []): void {
    this.position.value = position;
    this.undone.value = undone;
    this.notice.value = '';
  }

  run(command: string): void {
    const position = this.position.value;
    if (!this.lab.value.allows(command)) return;
    if (position.commands.length >= maxCommands) {
      this.notice.value = `The lab holds at most ${maxCommands} commands. Undo some, or start again.`;
      return;
    }
    this.goTo({ ...position, commands: [...position.commands, command] });
    // A step that the student has done by hand counts as run.
    const next = this.#positionAfterStep();
    if (next && looksSame(this.lab.value, replay(next))) this.goTo(next);
  }

  choose(step: ExperimentStep, choice: number): void {
    this.choices.value = new Map(this.choices.value).set(step, choice);
  }

  /** Takes back the student's own commands if there are any, and otherwise runs the next step. */
  readonly followScript = (): void => {
    const position = this.position.value;
    const next = this.#positionAfterStep();
    if (hasLeftScript(position)) this.#goBackTo({ ...position, commands: [] });
    else if (next) this.goTo(next);
  };

  readonly undo = (): void => {
    const previous = positionBefore(this.position.value);
    if (previous) this.#goBackTo(previous);
  };

  readonly redo = (): void => {
    const [next, ...later] = this.undone.value;
    if (next) this.goTo(next, later);
  };

  start(experiment: Experiment): void {
    this.choices.value = new Map();
    this.#goBackTo(startOf(experiment));
  }

  #positionAfterStep(): Position | undefined {
    const { experiment, step } = this.position.value;
    return step < experiment.steps.length
      ? { experiment, step: step + 1, commands: [] }
      : undefined;
  }

  /** Redo returns to the present position, so no button loses the student's commands. */
  #goBackTo(position: Position): void {
    this.goTo(position, [this.position.value, ...this.undone.value]);
  }
}

export interface ControlsProps {
  readonly controls: LabControls;
}
