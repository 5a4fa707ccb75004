// The student's position in the lab, and what the buttons do to it.
import { computed, signal } from '@preact/signals';
import type { Experiment, ExperimentStep } from '../../lab/experiments/experiment.ts';
import { experiments } from '../../lab/experiments/experiments.ts';
import { parseLink } from '../../lab/link.ts';
import {
  lastActionOf,
  maxCommands,
  positionBefore,
  replay,
  startOf,
  type Position,
} from '../../lab/position.ts';
import { listRemainingCommands } from '../../lab/script.ts';
import { captionOf, type LabCaption } from './caption.ts';

export class LabControls {
  readonly position = signal(startOf(experiments[0]));
  readonly lab = computed(() => replay(this.position.value));
  readonly caption = computed((): LabCaption => {
    const { from, commands } = lastActionOf(this.position.value);
    if (commands.length > 0) return captionOf(replay(from).state, commands, this.lab.value.state);
    const isStart = this.position.value.step === 0;
    const text = isStart
      ? 'Time is stopped until you press Play.'
      : `The lab is back at the result of step ${from.step}.`;
    return { text, isRoutine: true };
  });
  /** The commands that a play of the script's next step has yet to give. */
  readonly remaining = computed(() => listRemainingCommands(this.position.value) ?? []);
  readonly choices = signal<ReadonlyMap<ExperimentStep, number>>(new Map());
  /** A message about the last action, such as a link that did not open. */
  readonly notice = signal('');
  /** The positions before the student's actions, and those that Redo returns to, the nearest first. */
  readonly #earlier = signal<readonly Position[]>([]);
  readonly #undone = signal<readonly Position[]>([]);

  get hasLeftScript(): boolean {
    const { experiment, step, commands } = this.position.value;
    return (
      step < experiment.steps.length && commands.length > 0 && this.remaining.value.length === 0
    );
  }

  /** The texts of a step describe the script's state, so there is none after the student has left it. */
  get nextStep(): ExperimentStep | undefined {
    const { experiment, step } = this.position.value;
    return this.hasLeftScript ? undefined : experiment.steps[step];
  }

  /** True if the script continues from an earlier state. */
  get mustRewind(): boolean {
    return this.nextStep?.rewindsTo !== undefined;
  }

  get canUndo(): boolean {
    return this.#undoTarget !== undefined;
  }

  get canRedo(): boolean {
    return this.#undone.value.length > 0;
  }

  /** The actions that led to a link are not known, so Undo then derives them from the position. */
  get #undoTarget(): Position | undefined {
    return this.#earlier.value[0] ?? positionBefore(this.position.value);
  }

  followLink(fragment: string): void {
    const link = parseLink(fragment);
    if (link.type === 'valid') this.open(link.position);
    else this.notice.value = `The link was not opened, because ${link.reason}.`;
  }

  /** Shows a position, and forgets the earlier actions. */
  open(position: Position): void {
    this.#show(position, [], []);
  }

  /**
   * Runs a command. A step counts as run once its result is reached. Returns false if the lab
   * forbids the command or has no room for it.
   * @param continuesAction Set for the later commands of a play, which one Undo takes back together.
   */
  run(command: string, continuesAction = false): boolean {
    const { experiment, step, commands } = this.position.value;
    if (!this.lab.value.allows(command)) return false;
    if (commands.length >= maxCommands) {
      this.notice.value = `The lab holds at most ${maxCommands} commands. Undo some, or start again.`;
      return false;
    }
    const next = { experiment, step, commands: [...commands, command] };
    const isStepDone = listRemainingCommands(next)?.length === 0;
    this.#act(isStepDone ? { experiment, step: step + 1, commands: [] } : next, continuesAction);
    return true;
  }

  /** A script that switches the rule itself continues with its ending for the chosen setting. */
  readonly switchRule = (): void => {
    const { experiment, step, commands } = this.position.value;
    const { isRuleOn } = this.lab.value;
    const index = experiment.steps.findIndex((it) => it.commands.includes('rule off'));
    const isInScript = commands.length === 0 || this.remaining.value.length > 0;
    if (index === -1 || !isInScript) {
      this.run(isRuleOn ? 'rule off' : 'rule on');
      return;
    }
    const target = isRuleOn ? index + 1 : (experiment.steps[index]?.rewindsTo ?? index);
    this.#act({ experiment, step: target, commands: [] });
    if (target !== step + 1)
      this.notice.value = `The script continues at step ${target + 1}, with the rule ${isRuleOn ? 'off' : 'on'}. Undo returns.`;
  };

  choose(step: ExperimentStep, choice: number): void {
    this.choices.value = new Map(this.choices.value).set(step, choice);
  }

  /** Takes back the student's own commands if they have left the script, or else finishes the step. */
  readonly followScript = (): void => {
    const { experiment, step } = this.position.value;
    if (step < experiment.steps.length)
      this.#act({ experiment, step: this.hasLeftScript ? step : step + 1, commands: [] });
  };

  readonly undo = (): void => {
    const previous = this.#undoTarget;
    if (previous)
      this.#show(previous, this.#earlier.value.slice(1), [
        this.position.value,
        ...this.#undone.value,
      ]);
  };

  readonly redo = (): void => {
    const [next, ...later] = this.#undone.value;
    if (next) this.#show(next, [this.position.value, ...this.#earlier.value], later);
  };

  start(experiment: Experiment): void {
    this.choices.value = new Map();
    this.#act(startOf(experiment));
  }

  #act(position: Position, continuesAction = false): void {
    const earlier = this.#earlier.value;
    this.#show(position, continuesAction ? earlier : [this.position.value, ...earlier], []);
  }

  #show(position: Position, earlier: readonly Position[], undone: readonly Position[]): void {
    this.#earlier.value = earlier;
    this.#undone.value = undone;
    this.notice.value = '';
    this.position.value = position;
  }
}

export interface ControlsProps {
  readonly controls: LabControls;
}
