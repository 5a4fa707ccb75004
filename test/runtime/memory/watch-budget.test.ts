import { WatchBudget } from '../../../runtime/memory/watch-budget.ts';

it('WatchBudget sheds the newest watches, and is exhausted until its limit is raised', () => {
  const budget = new WatchBudget();
  const shed: string[] = [];
  for (const name of ['a', 'b', 'c', 'd'])
    budget.add({ sizeBytes: 10, shed: () => shed.push(name) });
  expect(budget.isExhausted).toBe(false);

  expect(budget.shedTo(20)).toBe(2);
  expect(shed).toEqual(['d', 'c']);
  budget.fitLimit(15, 25);
  expect(budget.isExhausted).toBe(true);
  budget.fitLimit(30, 40);
  expect(budget.isExhausted).toBe(false);
});
