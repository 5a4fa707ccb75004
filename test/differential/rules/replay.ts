// Sends the cases to frontdesk in this process, and compares its answers with the recorded ones.
import assert from 'node:assert/strict';
import { cellValueAt } from '../../../apiserver/kinds/columns/duration.ts';
import { AdmissionChain } from '../../../apiserver/admission/chain.ts';
import { ApiError } from '../../../apiserver/apimachinery/api-error.ts';
import { customResourceDefinition } from '../../../apiserver/crd/crd-strategy.ts';
import { builtInKinds } from '../../../apiserver/kinds/built-in-kinds.ts';
import { Release } from '../../../apiserver/releases/release.ts';
import { RestFixture } from '../../support/servers/rest-fixture.ts';
import { digestOfTopic, unpackAnswers } from './answers.ts';
import { findUnknownDifference } from './known-differences.ts';
import { observe, servers } from './observe.ts';

const releases = {};

function openServer(server, minor) {
  const { gates, ...options } = servers[server];
  const settings = Object.fromEntries(gates.map((gate) => [gate, true]));
  const release = (releases[`${server} ${minor}`] ??= new Release({ minor, gates: settings }));
  const nodePortRange = [30_000, 32_767];
  const kinds = builtInKinds({ ...options, nodePortRange, customResourceDefinition, release });
  return new RestFixture(kinds, undefined, { release, admission: new AdmissionChain([]) }).open();
}

function tableOf({ columns, rowConditions }, object) {
  const cells = columns.map(({ cell }) => cellValueAt(cell(object), Date.UTC(2026, 0, 1)));
  const rows = [{ cells, conditions: rowConditions?.(object) }];
  return { kind: 'Table', columnDefinitions: columns, rows };
}

const senderTo = (rest) => async (verb, request) => {
  try {
    const { code, object } = await rest.request(verb, request);
    const body = request.asTable ? tableOf(rest.resource(request), object) : object;
    return { code, body, warnings: rest.warnings.splice(0) };
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    return { code: error.code, body: error.toStatus(), warnings: rest.warnings.splice(0) };
  }
};

/** Compares a topic with its recording. */
export function replay(topic, { digest, minor, ...packed } = {}) {
  assert.equal(digest, digestOfTopic(topic), 'the topic has changed, so run record.ts');
  return findDifferences(topic, unpackAnswers(packed), minor);
}

/** Returns the cases whose answers differ, with the lines that only one of the servers has. */
export async function findDifferences(topic, realAnswers, minor) {
  const answers = [...realAnswers];
  const rest = await openServer(topic.server, minor);
  const differences = [];
  try {
    for await (const { input, lines } of observe(topic, senderTo(rest))) {
      const difference = findUnknownDifference(
        JSON.stringify(input),
        answers.shift(),
        lines,
        minor,
      );
      if (difference) differences.push(difference);
    }
  } finally {
    await rest.close();
  }
  assert.deepEqual(answers, []);
  return differences;
}
