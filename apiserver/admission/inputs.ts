// An input is a stored object on which a plugin has based its verdict, such as the Namespace of a
// new Pod. A write commits only if its inputs are unchanged.
import { retry, type Condition, type WritePrecondition } from '../storage/preconditions.ts';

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

/** The result keeps its latest conditions, because an action uses it again in each attempt. */
function mergeInputs(all: readonly WritePrecondition[], recheck: Recheck): WritePrecondition {
  const merged = {
    conditions: conditionsOf(all),
    extraOps: [],
    onFailure: retry,
    renew: async (): Promise<WritePrecondition> => {
      merged.conditions = conditionsOf(await recheck());
      return merged;
    },
  };
  return merged;
}

const conditionsOf = (all: readonly WritePrecondition[]): readonly Condition[] =>
  all.filter(isInput).flatMap(({ conditions }) => conditions);
