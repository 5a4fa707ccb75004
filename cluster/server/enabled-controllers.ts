// Interprets --controllers: `*` enables all, `NAME` enables one, and `-NAME` disables one. The
// simulated controllers also need --simulated-nodes, and are loaded only on demand.
import { errorMessage } from '../../runtime/text/error-message.ts';
import { UsageError, type Config } from '../flags/config.ts';
import type { Controller } from '../../controllers/framework/types.ts';
import { optionalControllers } from '../../controllers/registry.ts';
import type { Simulation } from '../../simulation/simulation.ts';
import { readFlagFile } from './flag-files.ts';
import type { ServerDeps } from './server-context.ts';

export interface SelectedControllers {
  readonly controllers: readonly Controller[];
  readonly simulation?: Simulation;
}

export const isControllerEnabled = (list: readonly string[], name: string): boolean =>
  !list.includes(`-${name}`) && (list.includes('*') || list.includes(name));

/** @throws UsageError if a name is unknown or a Pod behavior rule is invalid. */
export async function selectControllers(
  { controllers: list, simulation: config, release }: Config,
  { clock, podBehavior, podBehaviorRules = [] }: ServerDeps,
): Promise<SelectedControllers> {
  const isEnabled = ({ name }: { readonly name: string }): boolean =>
    isControllerEnabled(list, name);
  const controllers = optionalControllers.filter(isEnabled);
  const known = new Set(optionalControllers.map(({ name }) => name));
  const findUnknown = (): string | undefined =>
    list
      .filter((item) => item !== '*')
      .map((item) => item.replace(/^-/, ''))
      .find((name) => !known.has(name));
  // An unknown name may be that of a simulated controller, which only loading them can tell.
  if (config.nodeCount === 0 && findUnknown() === undefined) return { controllers };

  const { Simulation, simulatedControllers, parseBehaviorFile, parseRules } =
    await import('../../simulation/simulation.ts');
  for (const { name } of simulatedControllers) known.add(name);
  const unknown = findUnknown();
  if (unknown !== undefined) {
    throw new UsageError(
      `--controllers: unknown controller ${JSON.stringify(unknown)}; there are ${[...known].join(', ')}`,
    );
  }
  if (config.nodeCount === 0) return { controllers };
  const rules = [];
  try {
    rules.push(...parseRules(podBehaviorRules));
  } catch (error) {
    throw new UsageError(`podBehaviorRules: ${errorMessage(error)}`, 'podBehaviorRules');
  }
  const { behaviorFile } = config;
  if (behaviorFile !== undefined) {
    const read = (text: string) => parseBehaviorFile(text, behaviorFile);
    rules.push(...(await readFlagFile('pod-behavior-file', behaviorFile, read)));
  }
  const settings = { ...config, release, behaviors: { podBehavior, rules } };
  const simulation = new Simulation(settings, simulatedControllers.filter(isEnabled), clock);
  return { controllers, simulation };
}
