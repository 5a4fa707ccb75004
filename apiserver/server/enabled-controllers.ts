// Interprets --controllers: `*` enables all, `NAME` enables one, and `-NAME` disables one.
import { UsageError } from '../flags/config.js';
import type { Controller } from '../controllers/framework/types.js';
import { optionalControllers } from '../controllers/registry.js';

export function enabledControllers(list: readonly string[]): readonly Controller[] {
  const known = new Set(optionalControllers.map(({ name }) => name));
  for (const item of list) {
    const name = item.replace(/^-/, '');
    if (item !== '*' && !known.has(name)) {
      const all = [...known].join(', ');
      throw new UsageError(
        `--controllers: unknown controller ${JSON.stringify(name)}; there are ${all}`,
      );
    }
  }
  const withAll = list.includes('*');
  return optionalControllers.filter(
    ({ name }) => !list.includes(`-${name}`) && (withAll || list.includes(name)),
  );
}
