// Size limits for a single value. cel-go charges for a result after creating it; these checks run
// before it is allocated.
import { CostLimitExceeded } from './frame.ts';

const maxStringLength = 5_000_000;
const maxListSize = 1_000_000;

export function checkStringLength(count: number): void {
  if (count > maxStringLength) throw new CostLimitExceeded();
}

export function checkListSize(count: number): void {
  if (count > maxListSize) throw new CostLimitExceeded();
}
