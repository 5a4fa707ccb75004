// Size limits for a single value. cel-go charges for a result after creating it; these checks run
// before it is allocated.
import { OverBudget } from './frame.js';

const charactersMax = 5_000_000;
const itemsMax = 1_000_000;

export function checkCharacters(count: number): void {
  if (count > charactersMax) throw new OverBudget();
}

export function checkItems(count: number): void {
  if (count > itemsMax) throw new OverBudget();
}
