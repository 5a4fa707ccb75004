// Sends the requests of a history to either server, and reduces their effects to lines.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { Random } from '../../../store-simulation/random.ts';
import { startWebhook } from '../../../support/mock-servers/webhook-server.ts';
import { until } from '../../../support/until.ts';
import { warningsOf } from '../observe.ts';
import { describeChanges, describeResponse, describeReviews } from './describe.ts';

const patchTypes = {
  json: 'application/json-patch+json',
  merge: 'application/merge-patch+json',
  strategic: 'application/strategic-merge-patch+json',
  apply: 'application/apply-patch+yaml',
};

/** kube-controller-manager waits ten seconds before it releases a ServiceCIDR. */
const realQuietMs = 12_000;
/** frontdesk recounts a quota one second after a change. */
const ourQuietMs = 1200;
const maxSettleAttempts = 20;

class Session {
  /** The webhook's behavior by its path. Each takes an AdmissionRequest and returns a response. */
  handlers = {};
  #calls = [];
  #isExpected;

  /** `elapse` lets a number of milliseconds pass on the server's clock. */
  constructor(api, webhook, elapse, isExpected) {
    this.#isExpected = isExpected;
    this.elapse = elapse;
    this.api = api;
    this.webhook = webhook;
    webhook.respond = ({ request }, url) => {
      const name = url.slice(1).split('?')[0];
      this.#calls.push({ name, request });
      return this.handlers[name]?.(request) ?? { allowed: true };
    };
  }

  /**
   * Sends a request as the administrator, as the impersonated `user` (`{ name, groups }`), or with
   * a bearer `token`. Resolves to `{ code, body, warnings }`.
   */
  async send({ method = 'GET', path, body, patchType = 'merge', user, token, headers }) {
    const response = await this.api.send(method, path, body, {
      isAdmin: token === undefined,
      headers: {
        'User-Agent': user?.name ?? 'admin',
        ...(method === 'PATCH' && { 'Content-Type': patchTypes[patchType] }),
        ...(user && { 'Impersonate-User': user.name, 'Impersonate-Group': user.groups ?? [] }),
        ...(token !== undefined && { Authorization: `Bearer ${token}` }),
        ...headers,
      },
    });
    const isJson = response.text.startsWith('{');
    return {
      code: response.code,
      body: isJson ? response.json : { kind: 'Status', message: response.text.trim() },
      warnings: warningsOf(response),
    };
  }

  /** Sends a request that must succeed and is not compared. Resolves to the response's body. */
  async setUp(method, path, body) {
    const response = await this.send({ method, path, body });
    assert(response.code < 300, `${method} ${path}: ${response.body.message}`);
    return response.body;
  }

  /** Repeats a request until its response is accepted, because kube-apiserver's caches lag. */
  async waitFor(request, isAccepted) {
    let response;
    await until(async () => isAccepted((response = await this.send(request))), 120_000);
    return response;
  }

  /**
   * Returns the cases of `read` once the controllers have stopped writing. frontdesk gets more time
   * while they differ from those of Kubernetes, so that a slow machine does not fail a replay.
   */
  async settle(read) {
    for (let attempt = 1; ; attempt++) {
      await this.#waitUntilQuiet(this.#isExpected ? ourQuietMs : realQuietMs);
      const cases = await read();
      if (attempt === maxSettleAttempts || (this.#isExpected?.(cases) ?? true)) return cases;
    }
  }

  async #waitUntilQuiet(quietMs) {
    let revision, sinceMs;
    await until(async () => {
      await sleep(100);
      const { resourceVersion } = (await this.setUp('GET', '/api/v1/podtemplates')).metadata;
      if (resourceVersion !== revision) [revision, sinceMs] = [resourceVersion, performance.now()];
      return performance.now() - sinceMs >= quietMs;
    }, 300_000);
  }

  /**
   * Sends a request, and returns a case: what the webhook received, the response, and what is then
   * stored at `storedPath`. Objects are listed by their changes, starting from `base`. `input`
   * describes the case, and `context` the rules in force. Both must be the same on both servers.
   */
  async observe(input, { base, storedPath, context, ...request }) {
    this.#calls = [];
    const response = await this.send(request);
    // A server's controllers also write, so only the calls for an impersonated user are listed.
    const calls = this.#calls.filter((it) => it.request.userInfo.username === request.user?.name);
    const start = base ?? request.body;
    const admitted = calls.findLast((it) => it.request.object)?.request.object ?? start;
    const lines = [
      ...describeReviews(calls, request.path, start),
      ...describeResponse(response, admitted),
    ];
    if (storedPath !== undefined) {
      const { code, body } = await this.send({ path: storedPath });
      const expected = body.kind === response.body.kind ? response.body : start;
      lines.push(
        ...(code === 200 ? describeChanges('stored', expected, body) : [`stored ${code}`]),
      );
    }
    return { input, context, lines, response };
  }
}

/**
 * Returns the first `maxCases` cases of a history on the server behind `api`. For frontdesk,
 * `compare` returns the differences from Kubernetes in the history's first cases.
 */
export async function observeHistory(
  topic,
  api,
  { seed = 1, rounds = topic.rounds, maxCases, elapse = sleep, compare } = {},
) {
  const webhook = await startWebhook(() => ({ allowed: true }));
  const cases = [];
  const toCase = ({ input, context, lines }) => ({
    input,
    context,
    lines: [...new Set(lines.map((line) => topic.mask?.(line) ?? line))],
  });
  const isExpected = (next) =>
    compare([...cases, ...next.map(toCase)]).length === compare(cases).length;
  const session = new Session(api, webhook, elapse, compare && isExpected);
  try {
    for await (const observed of topic.run(session, new Random(seed), rounds)) {
      cases.push(toCase(observed));
      if (cases.length === maxCases) break;
    }
  } finally {
    await webhook.close();
  }
  return cases;
}
