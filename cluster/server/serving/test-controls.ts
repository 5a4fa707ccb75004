// Sets up initial objects, the request log and the test controls. Their code is loaded on demand.
import type { LocalClient } from '../../../apiserver/apimachinery/local-client-types.ts';
import {
  authenticatedGroup,
  mastersGroup,
  type UserInfo,
} from '../../../apiserver/apimachinery/user-info.ts';
import { UsageError, type Config } from '../../flags/config.ts';
import type { TestHooks } from '../../../apiserver/http/filter-chain.ts';
import { adminName } from '../../../apiserver/pki/pki.ts';
import { localClient } from '../../../apiserver/rest/local-client.ts';
import type { ApiDeps } from '../../../apiserver/api-deps.ts';
import type { RequestLog } from '../../test-controls/request-log.ts';
import type { Rules } from '../../test-controls/rules-file.ts';
import type { TestControls } from '../../test-controls/test-controls.ts';
import { readFlagFile } from '../flag-files.ts';
import { takeResetPoint } from '../../test-controls/reset.ts';
import type { ServerContext } from '../server-context.ts';
import { retryUntilStoreAvailable } from '../storage-backend/read-retry-store.ts';

/** Returns a function that starts the log at its first call, and always returns the same log. */
function lazyRequestLog(deps: ApiDeps, hooks: TestHooks): () => Promise<RequestLog> {
  let started: Promise<RequestLog> | undefined;
  return () =>
    (started ??= import('../../test-controls/request-log.ts').then(({ RequestLog }) => {
      const log = new RequestLog(deps);
      hooks.onRequest = (context) => {
        log.track(context);
      };
      return log;
    }));
}

const noRules: Rules = { faults: [], exec: [] };

/** Returns undefined if the flags ask for no test controls. */
export async function readTestRules({
  testControls,
  simulation,
}: Config): Promise<Rules | undefined> {
  const { servesRoutes, rulesFile, watchLagMs: ms } = testControls;
  if (!servesRoutes && rulesFile === undefined && ms === 0) return undefined;
  const { parseRulesFile } = await import('../../test-controls/rules-file.ts');
  const rules =
    rulesFile === undefined
      ? noRules
      : await readFlagFile('test-rules-file', rulesFile, (text) => parseRulesFile(text, rulesFile));
  if (rules.exec.length > 0 && simulation.nodeCount === 0)
    throw new UsageError('--test-rules-file: exec rules require --simulated-nodes');
  const lag = ms === 0 ? [] : [{ action: { type: 'watch-lag', ms } } as const];
  return { ...rules, faults: [...lag, ...rules.faults] };
}

export interface TestSupport {
  /** Undefined unless a flag or the library asks for them. */
  readonly testControls: TestControls | undefined;
  /** Returns the request log. It is off until the first call, unless there are test controls. */
  readonly startRequestLog: () => Promise<RequestLog>;
}

export const admin: UserInfo = {
  name: adminName,
  uid: '',
  groups: [mastersGroup, authenticatedGroup],
  extra: {},
};

/** Runs as the last step before the server is ready. */
export async function prepareForTests(
  config: Config,
  context: ServerContext,
  deps: ApiDeps,
  hooks: TestHooks,
): Promise<TestSupport> {
  const options = { onAnyWarning: context.onWarning };
  if (context.initialObjects !== undefined) {
    const { createInitialObjects } = await import('../initial-objects/initial-objects.ts');
    const external = localClient(deps, admin, { ...options, isExternal: true });
    await createInitialObjects(external, context.initialObjects, {
      signal: context.starting,
      retry: (step) => retryUntilStoreAvailable(step, context.clock, context.starting),
    });
    context.starting.throwIfAborted();
  }
  const startRequestLog = lazyRequestLog(deps, hooks);
  const controlsDeps = { deps, hooks, startRequestLog, client: localClient(deps, admin, options) };
  return { startRequestLog, testControls: await startTestControls(config, context, controlsDeps) };
}

interface StartTestControlsDeps {
  readonly deps: ApiDeps;
  readonly hooks: TestHooks;
  readonly startRequestLog: () => Promise<RequestLog>;
  readonly client: LocalClient;
}

/** The current state becomes the one that a reset restores. */
async function startTestControls(
  { testControls: { servesRoutes, rulesFile, watchLagMs } }: Config,
  { testRules, alwaysHasTestControls, inMemory, simulation, log, onWarning }: ServerContext,
  { deps, hooks, startRequestLog, client }: StartTestControlsDeps,
): Promise<TestControls | undefined> {
  if (testRules === undefined && alwaysHasTestControls !== true) return undefined;
  const requestLog = await startRequestLog();
  const { TestControls } = await import('../../test-controls/test-controls.ts');
  const controls = new TestControls({
    api: deps,
    createClient: (user, options) => localClient(deps, user, { ...options, isExternal: true }),
    requestLog,
    client,
    simulation,
    restore: inMemory && (await takeResetPoint(inMemory, deps.caches)),
    initialRules: testRules ?? noRules,
    onWarning,
    onUnmatched: (rule) => {
      log('rule never matched', { rule: JSON.stringify(rule) });
    },
  });
  if (servesRoutes) {
    const { createTestControlRoutes } = await import('../../test-controls/routes.ts');
    hooks.routes = createTestControlRoutes(controls, deps.authorizer, hooks);
  }
  if (testRules !== undefined)
    log('test controls are enabled', {
      ...(watchLagMs > 0 && { watchLag: `${watchLagMs}ms` }),
      ...(rulesFile !== undefined && { rulesFile }),
    });
  return controls;
}
