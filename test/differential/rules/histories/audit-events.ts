// Sends a request, and reduces the events that it leaves in the audit log to lines.
import { createReadStream } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { until } from '../../../support/until.ts';
import { describeChanges } from './describe.ts';

/** A policy must start with this rule. A marker's event shows that the earlier ones are written. */
export const markerRule = { level: 'Metadata', nonResourceURLs: ['/livez/ping'] };
export const markerToken = 'marker,marker,0,system:masters';

/** kube-apiserver adds these annotations to a request that takes over 500 ms. */
const latencyAnnotation = /annotations\.apiserver\.latency\.k8s\.io\//;

/** The bodies are listed by their changes from those on the wire. */
function describeEvent({ stage, requestObject, responseObject, ...fields }, request, response) {
  const describeBody = (name, sent, logged) =>
    logged === undefined
      ? []
      : [`${stage} ${name} logged`, ...describeChanges(`${stage} ${name}`, sent, logged)];
  const expected = { kind: 'Event', requestURI: request.path };
  // Other topics compare the errors themselves.
  if (response.body.status === 'Failure' && fields.responseStatus !== undefined) {
    const { message, details } = response.body;
    expected.responseStatus = { message, details };
  }
  return [
    ...describeChanges(stage, expected, fields).filter((line) => !latencyAnnotation.test(line)),
    ...describeBody('requestObject', request.body, requestObject),
    ...describeBody('responseObject', response.body, responseObject),
  ];
}

/** Returns a function like `session.observe`. A request needs a `token`, which may be empty. */
export function createAuditObserver(session, logPath) {
  let start = 0;
  async function readNewEvents() {
    const bytes = await buffer(createReadStream(logPath, { start }));
    const end = bytes.lastIndexOf('\n') + 1;
    start += end;
    const lines = bytes.toString('utf8', 0, end).split('\n').slice(0, -1);
    return lines.map((line) => JSON.parse(line));
  }

  return async (input, { context, ...request }) => {
    const [id, markerId] = [crypto.randomUUID(), crypto.randomUUID()];
    const response = await session.send({
      ...request,
      headers: { ...request.headers, 'Audit-ID': id },
    });
    await session.send({ path: '/livez/ping', token: 'marker', headers: { 'Audit-ID': markerId } });
    const logged = [];
    await until(async () => {
      logged.push(...(await readNewEvents()));
      return logged.some(({ auditID }) => auditID === markerId);
    });
    const events = logged.filter(({ auditID }) => auditID === id);
    const lines = [
      `code ${response.code}`,
      `stages ${events.map(({ stage }) => stage)}`,
      ...events.flatMap((event) => describeEvent(event, request, response)),
    ];
    return { input, context, lines, events };
  };
}
