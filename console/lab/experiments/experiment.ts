// The format of an experiment: a transcript of the commands in lab.ts, divided into steps.
import type { Prediction } from '../../lessons/lesson.ts';

export interface Experiment {
  /** The name in a link. */
  readonly name: string;
  readonly title: string;
  readonly introduction: string;
  /** Such an experiment shows no match and next, and starts with the list of messages folded. */
  readonly isIntroductory?: boolean;
  /** The terms of the entries with which each member starts. */
  readonly logs: readonly (readonly number[])[];
  /** The term in which all members start. */
  readonly term: number;
  /** The commands that run before the student sees the cluster. */
  readonly setup: readonly string[];
  readonly steps: readonly ExperimentStep[];
  readonly recap?: string;
}

export interface ExperimentStep {
  /** Says what is about to happen. */
  readonly action: string;
  readonly prediction?: Prediction;
  /** The step continues from the state after this many steps, instead of the previous step. */
  readonly rewindsTo?: number;
  readonly commands: readonly string[];
  readonly result: string;
  /** Set if the earlier steps lead up to this one. They show it with a picture of its logs. */
  readonly goal?: string;
}

/** Returns the commands that lead to the start of a step. Steps are numbered from 1. */
export function commandsBefore(experiment: Experiment, step: number): readonly string[] {
  const previous = experiment.steps[step - 1]?.rewindsTo ?? step - 1;
  const commands = experiment.steps[previous - 1]?.commands;
  return commands ? [...commandsBefore(experiment, previous), ...commands] : experiment.setup;
}

export const emptyLogs = (memberCount: number): number[][] =>
  Array.from({ length: memberCount }, () => []);

/** The member times out, and its requests and their replies arrive. A winner's appends wait. */
export const election = (member: number): string[] => [`timeout ${member}`, 'deliver', 'deliver'];
