// Builds the snapshots of runs without a cluster.
import { randomUUID } from 'node:crypto';
import { Expectation } from '../../../checkers/test-controller/compare/expectation.ts';

export const nowMs = Date.parse('2026-06-01T12:00:00Z');

export const object = (kind, metadata, fields = {}) => ({
  apiVersion: 'v1',
  kind,
  metadata: { namespace: 'default', uid: randomUUID(), ...metadata },
  ...fields,
});

const assigned = new Map([
  ...[1, 2].map((number) => [`node-${number}`, '<node>']),
  ...[1, 2].map((number) => [`10.0.0.${number}`, '<address>']),
  ...['a', 'b'].map((letter) => [`zone-${letter}`, '<zone>']),
] as never);

/** An entry is an object, an object with its history, or a command. */
export function snapshotOf(entries, versions = new Map()) {
  const histories = entries
    .filter((entry) => !('command' in entry))
    .map((entry) => ('kind' in entry ? { latest: entry } : entry))
    .map((history) => ({
      group: '',
      kind: history.latest.kind,
      kindName: history.latest.kind,
      exists: true,
      isTouched: true,
      hasOwnStatus: history.latest.kind === 'Widget',
      changes: new Map(),
      stepChanges: [],
      ...history,
    }));
  const commands = entries
    .filter((entry) => 'command' in entry)
    .map(({ pod, command }) => `Pod ${pod}: exec "${command}"`);
  return { timeMs: nowMs, histories, assigned, versions, commands };
}

/** Returns three clean runs of one step. `build` gets the number of the run. */
export function expectationOf(build, checkpoint = {}, steps = [], ignore = []) {
  const runs = [0, 1, 2].map((run) => [
    {
      snapshot: snapshotOf(build(run)),
      requests: [],
      changesByRequest: new Map(),
      log: [],
      stepLog: checkpoint.log ?? [],
      warningEvents: [],
      streamedResources: [],
      ...checkpoint,
    },
  ]);
  return new Expectation(runs as never, { ignore, steps });
}
