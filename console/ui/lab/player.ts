// Plays the lab at a pace that a student can follow: the rest of the script's step, or, outside the
// script, whatever a reliable network would do. It only gives commands, so Undo and links work.
import { signal } from '@preact/signals';
import type { LabControls } from './lab-controls.ts';

interface Timer {
  /** Runs the task once, and returns a function that cancels it. */
  after(delayMs: number, task: () => void): () => void;
}

/** The time that a message takes to reach its receiver. ring.css has the same duration. */
const arrivalMs = 700;
const tickMs = 300;
/** The time to look at the outcome of a command, before the next one begins. */
const lookMs = { routine: 500, news: 2300 };

export class Player {
  readonly isPlaying = signal(false);
  /** The command that runs next, while the picture moves its messages to their receivers. */
  readonly upcoming = signal<string | undefined>(undefined);
  readonly #controls: LabControls;
  readonly #timer: Timer;
  #cancelTimer: (() => void) | undefined;
  #isRunningCommand = false;
  /** One Undo takes back all commands of a play. */
  #hasRunCommand = false;

  constructor(controls: LabControls, timer: Timer) {
    this.#controls = controls;
    this.#timer = timer;
    // Any other change of the position stops the play: Undo, a link or a command by hand.
    controls.position.subscribe(() => {
      if (!this.#isRunningCommand) this.pause();
    });
  }

  readonly play = (): void => {
    this.pause();
    if (this.#controls.mustRewind) {
      this.#controls.followScript();
      return;
    }
    this.isPlaying.value = true;
    this.#hasRunCommand = false;
    this.#beginCommand();
  };

  readonly pause = (): void => {
    this.#cancelTimer?.();
    this.isPlaying.value = false;
    this.upcoming.value = undefined;
  };

  readonly toggle = (): void => {
    if (this.isPlaying.value) this.pause();
    else this.play();
  };

  #chooseCommand(): string {
    const [scripted] = this.#controls.remaining.value;
    return scripted ?? (this.#controls.lab.value.allows('deliver') ? 'deliver' : 'tick');
  }

  #beginCommand(): void {
    const command = this.#chooseCommand();
    this.upcoming.value = command;
    this.#cancelTimer = this.#timer.after(command === 'tick' ? tickMs : arrivalMs, () => {
      this.#finishCommand(command);
    });
  }

  #finishCommand(command: string): void {
    const controls = this.#controls;
    this.upcoming.value = undefined;
    const { step } = controls.position.value;
    this.#isRunningCommand = true;
    const isAccepted = controls.run(command, this.#hasRunCommand);
    this.#isRunningCommand = false;
    this.#hasRunCommand = true;
    // A command is refused if all members are down, or if the position is full.
    if (!isAccepted || controls.position.value.step !== step) this.pause();
    else this.#cancelTimer = this.#timer.after(this.#timeToLook(), this.#beginCommand.bind(this));
  }

  #timeToLook(): number {
    if (!this.#controls.caption.value.isRoutine) return lookMs.news;
    return this.#chooseCommand() === 'tick' ? 0 : lookMs.routine;
  }
}

export interface PlayerProps {
  readonly controls: LabControls;
  readonly player: Player;
}
