import { onTestFinished } from '../support/cleanup.ts';
import { repairMutants } from './mutants/repair-mutants.ts';
import { repairScenarios } from './repair-scenarios.ts';

it.each(Object.entries(repairScenarios))('a member that repairs itself %s', async (_, scenario) => {
  await expect(scenario()).resolves.toBeUndefined();
});

it.each(repairMutants)('a scenario fails if $name', async ({ install, scenario }) => {
  onTestFinished(install());
  const failure = await scenario().catch((error) => error);
  // A TypeError would mean that the mutant no longer fits the code.
  expect(['Error', 'AssertionError']).toContain(failure?.name);
});
