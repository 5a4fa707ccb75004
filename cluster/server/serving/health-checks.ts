// Defines the checks of /livez, /readyz and /healthz. Liveness ignores what a restart would not
// cure: a lost quorum, a stalled disk, corrupt data and the state of an external etcd.
import assert from 'node:assert/strict';
import { encodeUtf8 } from '../../../runtime/text/utf8.ts';
import { errorMessage } from '../../../runtime/text/error-message.ts';
import type { Config } from '../../flags/config.ts';
import type { HealthCheck, HealthChecks } from '../../../apiserver/http/endpoints/healthz.ts';
import type { WatchCacheManager } from '../../../apiserver/storage/cache/watch-cache-manager.ts';
import type { Clock } from '../../../runtime/time/clock.ts';
import type { MemberApi } from '../../../store/index.ts';
import type { Log } from '../logger.ts';
import type { KeyAgreement } from '../storage-backend/key-agreement.ts';
import type { OpenStore } from '../storage-backend/types.ts';

export class ServerState {
  isStopping = false;
  readonly #ready: PromiseWithResolvers<void> = Promise.withResolvers();
  /** Resolves when startup is complete. */
  readonly ready = this.#ready.promise;

  becomeReady(): void {
    this.#ready.resolve();
  }
}

/**
 * How long a check waits for startup to finish. Test harnesses poll slowly, so waiting saves them a
 * retry. Probes time out after a second.
 */
const startupWaitMs = 500;

interface HealthCheckDeps extends Pick<OpenStore, 'store' | 'noLeaderTimeout'> {
  readonly node?: Pick<MemberApi, 'healthProblem'> | undefined;
  readonly keyAgreement?: Pick<KeyAgreement, 'problem'> | undefined;
  readonly clock: Clock;
  readonly caches: Pick<WatchCacheManager, 'storeRevision' | 'reached'>;
}

export function healthChecks(
  { store, node, noLeaderTimeout, keyAgreement, clock, caches }: HealthCheckDeps,
  { etcd, keyRoot }: Pick<Config, 'etcd' | 'keyRoot'>,
  state: ServerState,
): HealthChecks {
  const ping: HealthCheck = { name: 'ping', check: () => undefined };
  const started: HealthCheck = {
    name: 'poststarthook/bootstrap',
    check: () => withTimeout(state.ready, startupWaitMs, clock),
  };
  const keysAgree: HealthCheck = {
    name: 'encryption-keys',
    check: () => {
      const problem = keyAgreement?.problem;
      assert(problem === undefined, problem);
    },
  };
  const serverChecks: readonly HealthCheck[] = [
    ...(keyAgreement ? [keysAgree] : []),
    started,
    {
      name: 'shutdown',
      check: () => {
        assert(!state.isStopping, 'the server is shutting down');
      },
    },
  ];
  // As in kube-apiserver, the checks read a key that need not exist.
  const key = encodeUtf8(`${keyRoot}/health`);
  if (etcd === undefined) {
    const readLocally = async (): Promise<void> => {
      await store.range({ key, linearizable: false });
    };
    // As with kube-apiserver, an alarm alone does not fail this check, because reads still work. A
    // load balancer would otherwise drop every member for one member's corrupt data.
    const checkMember = async (): Promise<void> => {
      const problem = node?.healthProblem;
      if (problem) throw new Error(problem.reason);
      const { hasLeader } = await store.status();
      // Requests wait through an election, in which a load balancer must not drop every member.
      const isElecting = noLeaderTimeout?.hasExpired === false;
      assert(hasLeader || isElecting, 'the store has no leader');
    };
    const canServe: HealthCheck = { name: 'etcd', check: checkMember };
    return {
      livez: [ping, { name: 'etcd', check: readLocally }],
      healthz: [ping, canServe, started],
      readyz: [ping, canServe, { name: 'etcd-readiness', check: checkMember }, ...serverChecks],
    };
  }
  const readKey = () => withTimeout(store.range({ key }), etcd.healthTimeoutMs, clock);
  // A GET or LIST also needs the watch cache to reach etcd's revision.
  const catchUp = async () => caches.reached(await caches.storeRevision());
  return {
    livez: [ping],
    healthz: [ping, started],
    readyz: [
      ping,
      { name: 'etcd', check: readKey },
      { name: 'etcd-readiness', check: () => withTimeout(catchUp(), etcd.readyTimeoutMs, clock) },
      ...serverChecks,
    ],
  };
}

/**
 * Logs why a check fails, because the response withholds the reason. Anonymous clients can run the
 * checks, so a reason is logged again only after the check has passed or failed differently.
 */
export function withFailureLog({ livez, healthz, readyz }: HealthChecks, log: Log): HealthChecks {
  const lastReasons = new Map<HealthCheck, string>();
  const wrap = (original: HealthCheck): HealthCheck => ({
    name: original.name,
    check: async () => {
      try {
        await original.check();
        lastReasons.delete(original);
      } catch (error) {
        const reason = errorMessage(error);
        if (lastReasons.get(original) !== reason)
          log('health check failed', { check: original.name, reason });
        lastReasons.set(original, reason);
        throw error;
      }
    },
  });
  return { livez: livez.map(wrap), healthz: healthz.map(wrap), readyz: readyz.map(wrap) };
}

function withTimeout(promise: Promise<unknown>, timeoutMs: number, clock: Clock): Promise<void> {
  return new Promise((resolve, reject) => {
    const cancel = clock.after(timeoutMs, () => {
      reject(new Error(`timed out after ${timeoutMs} ms`));
    });
    promise.finally(cancel).then(() => {
      resolve();
    }, reject);
  });
}
