// Runs the `httpGet` and `tcpSocket` probes of one container's process. Other probes always succeed.
//
// A step ends after a few quiet seconds, so a Pod must become ready as soon as its program is. A
// probe that is not passing is therefore repeated quickly, and only the liveness probe waits for its
// `initialDelaySeconds`. A probe still has to fail for as long as its spec says before that counts.
import { sleep, type Clock } from '../../../runtime/time/clock.ts';
import type { Container } from '../pod/pod-spec.ts';
import type { ProbeRequest } from './network-protocol.ts';

type Probe = NonNullable<Container['readinessProbe']>;
export type ProbeKind = 'Startup' | 'Readiness' | 'Liveness';

export interface ProberDeps {
  readonly container: Container;
  readonly podIp: string;
  readonly clock: Clock;
  /** Aborts when the process has ended. */
  readonly signal: AbortSignal;
  /** Resolves to the reason if the probe fails. */
  readonly send: (request: ProbeRequest) => Promise<string | undefined>;
  /** Is called when a probe begins to pass. A container without the probe passes at once. */
  readonly onSuccess: (kind: ProbeKind) => void;
  /** Is called each time that a probe fails. */
  readonly onAttemptFailure: (kind: ProbeKind, reason: string) => void;
  /** Is called when a probe has reached its failure threshold. */
  readonly onFailure: (kind: ProbeKind, reason: string) => void;
}

const retryMs = 200;

/** Resolves when the process has ended, or has no probe left to run. */
export async function runProbes(deps: ProberDeps): Promise<void> {
  const { startupProbe, readinessProbe, livenessProbe } = deps.container;
  await repeatProbe('Startup', startupProbe, deps);
  if (deps.signal.aborted) return;
  await Promise.all([
    repeatProbe('Readiness', readinessProbe, deps),
    repeatProbe('Liveness', livenessProbe, deps),
  ]);
}

async function repeatProbe(
  kind: ProbeKind,
  probe: Probe | undefined,
  deps: ProberDeps,
): Promise<void> {
  const { clock, signal } = deps;
  const request = probe && toRequest(probe, deps);
  if (probe === undefined || request === undefined) {
    deps.onSuccess(kind);
    return;
  }
  const { initialDelaySeconds = 0, periodSeconds = 10, failureThreshold = 3 } = probe;
  const periodMs = periodSeconds * 1000;
  const maxFailingMs = failureThreshold * periodMs;
  let deadlineMs = clock.monotonic() + initialDelaySeconds * 1000 + maxFailingMs;
  let state: 'unknown' | 'passing' | 'failed' = 'unknown';
  if (kind === 'Liveness') await sleep(clock, initialDelaySeconds * 1000, signal);
  while (!signal.aborted) {
    const reason = await deps.send(request);
    if (reason !== undefined) deps.onAttemptFailure(kind, reason);
    if (reason === undefined) {
      if (state !== 'passing') deps.onSuccess(kind);
      if (kind === 'Startup') return;
      state = 'passing';
      deadlineMs = clock.monotonic() + maxFailingMs;
    } else if (state !== 'failed' && clock.monotonic() >= deadlineMs) {
      state = 'failed';
      deps.onFailure(kind, reason);
    }
    await sleep(clock, reason === undefined ? periodMs : retryMs, signal);
  }
}

/** Returns undefined for a probe that stays simulated. */
function toRequest(
  { httpGet, tcpSocket, timeoutSeconds = 1 }: Probe,
  { container, podIp }: ProberDeps,
): ProbeRequest | undefined {
  const target = httpGet ?? tcpSocket;
  if (target === undefined) return undefined;
  const namedPort = container.ports?.find(({ name }) => name === target.port)?.containerPort;
  const port = namedPort ?? Number(target.port);
  const request = { host: target.host || podIp, port, timeoutMs: timeoutSeconds * 1000 };
  if (httpGet === undefined) return request;
  const { scheme, path = '/', httpHeaders = [] } = httpGet;
  const headers = Object.fromEntries(httpHeaders.map(({ name, value }) => [name, value]));
  return {
    ...request,
    http: { isTls: scheme === 'HTTPS', path: path.replace(/^\/?/, '/'), headers },
  };
}
