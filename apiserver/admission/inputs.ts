// An input is a stored object on which a plugin has based its verdict, such as the Namespace of a
// new Pod. A write commits only if its inputs are unchanged.
import { retry, type Condition, type WritePrecondition } from '../storage/preconditions.js';

interface InputPrecondition extends WritePrecondition {
  readonly isAdmissionInput: true;
}

export const requireInput = (condition: Condition): InputPrecondition => ({
  conditions: [condition],
  extraOps: [],
  onFailure: retry,
  isAdmissionInput: true,
});

const isInput = (precondition: WritePrecondition): boolean => 'isAdmissionInput' in precondition;

/** Repeats the checks, and returns their preconditions. It throws to reject the write. */
type Recheck = () => Promise<readonly WritePrecondition[]>;

/** Replaces the inputs among `preconditions` by one precondition that `recheck` renews. */
export function makeInputsRenewable(preconditions: WritePrecondition[], recheck: Recheck): void {
  if (!preconditions.some(isInput)) return;
  const others = preconditions.filter((precondition) => !isInput(precondition));
  preconditions.splice(0, Infinity, mergeInputs(preconditions, recheck), ...others);
}

const mergeInputs = (all: readonly WritePrecondition[], recheck: Recheck): WritePrecondition => ({
  conditions: all.filter(isInput).flatMap(({ conditions }) => conditions),
  extraOps: [],
  onFailure: retry,
  renew: async () => mergeInputs(await recheck(), recheck),
});
