// Sends a topic's cases to a server, and reduces each response to lines of text.
import assert from 'node:assert/strict';
import { digestOf } from './answers.ts';
import { generateGroups, withChanges } from './topics.ts';

/** The settings of the two servers that a topic can name. */
export const servers = {
  plain: { serviceIpRanges: ['10.0.0.0/16'], allowPrivileged: false, gates: [] },
  extended: {
    serviceIpRanges: ['10.0.0.0/16', 'fd00::/112'],
    allowPrivileged: true,
    // Each of these gates is off in 1.34, and on by 1.37.
    gates: [
      'ClusterTrustBundle',
      'ClusterTrustBundleProjection',
      'ContainerRestartRules',
      'DRAExtendedResource',
      'EnvFiles',
      'HostnameOverride',
      'ImageVolume',
      'PodCertificateRequest',
      'ResourceHealthStatus',
    ],
  },
};

const generatedFields =
  /^\.metadata\.(uid|resourceVersion|(creation|deletion)Timestamp|managedFields|namespace)$/;
const isComposite = (value) => typeof value === 'object' && value !== null;

/** Lists what the server added to, changed in or removed from the object that it was sent. */
export function listChanges(sent, returned, path = '') {
  if (sent === returned || generatedFields.test(path)) return [];
  if (!isComposite(returned)) return [`${path} = ${JSON.stringify(returned)}`];
  const keys = Object.keys({ ...sent, ...returned });
  if (keys.length === 0 && !isComposite(sent)) return [`${path} = ${JSON.stringify(returned)}`];
  return keys.flatMap((key) => listChanges(sent?.[key], returned[key], `${path}.${key}`));
}

export const warningsOf = ({ headers }) =>
  (headers.warning?.match(/(?<=299 - )"(\\.|[^"\\])*"/g) ?? []).map((text) => JSON.parse(text));

function describeBody(body, sent) {
  if (body.kind === 'Table') {
    const [{ cells, conditions = [] }] = body.rows;
    return [
      ...body.columnDefinitions
        .map(({ name, priority }, index) => `column ${index} ${priority} ${name}: ${cells[index]}`)
        .filter((line) => !line.includes(' Age: ')),
      ...conditions.flatMap((condition) => listChanges({}, condition, 'row')),
    ];
  }
  if (body.kind !== 'Status') return listChanges(sent, body);
  const causes = body.details?.causes?.filter(({ reason }) => reason) ?? [];
  if (causes.length === 0) return [body.message];
  return causes.map(({ field, reason, message }) => `${field} (${reason}) ${message}`);
}

/** Shortens long lines, and hides the present time and a diff that ends an error. */
const abbreviate = (line) =>
  line
    .split('\n')[0]
    .replace(/([^ ])\1{19}\1*/g, (run, character) => `${character}{${run.length}}`)
    .replace(/ must consist of .*/, (rest) => ` <${digestOf(rest)}>`)
    .replace(/20(2[2-9]|[3-9]\d)-\d\d-\d\dT[\d:]+Z/, '<now>')
    .replace(/\d(?=\d*y ago)/g, 'N');

/**
 * Numbers the addresses and ports that were picked at random, which come from the upper band of
 * their range (KEP-3070). The topics ask for those in the lower band.
 */
function maskAllocations(lines, sent) {
  const upperBand = /\b(10\.0\.[1-9]\d*\.\d+|fd00::\w{3,4}|(?!300[0-7])3[0-2]\d{3})\b/g;
  const seen = [];
  const mask = (value) => {
    if (JSON.stringify(sent).includes(value)) return value;
    if (!seen.includes(value)) seen.push(value);
    return `<allocated ${seen.indexOf(value)}>`;
  };
  return lines.toSorted().map((line) => line.replace(upperBand, mask));
}

function summarize({ code, body, warnings }, sent) {
  const lines = [
    `code ${code}`,
    ...describeBody(body, sent),
    ...warnings.map((warning) => `warning: ${warning}`),
  ].map(abbreviate);
  return [...new Set(sent.kind === 'Service' ? maskAllocations(lines, sent) : lines)];
}

/**
 * Yields the input and the answer of each case. `send` takes a verb and a request as RestFixture
 * does, and resolves to `{ code, body, warnings }`.
 */
export async function* observe(topic, send) {
  const { kind, request, asTable } = topic;
  const resource = `${kind.toLowerCase()}s`;
  const verb = ['create', 'delete'].includes(request) ? request : 'update';
  const subresource = verb === request ? undefined : request;
  // A dry run of kube-apiserver does not allocate as a write does.
  const isDryRun = (kind !== 'Service' || request === 'status') && verb !== 'delete';
  const query = isDryRun ? 'dryRun=All' : '';
  const name = verb === 'create' ? undefined : 'web';
  const remove = (name) => send('delete', { resource, name, query: 'gracePeriodSeconds=0' });

  async function store({ status, ...object }) {
    const write = async (verb, options) => {
      const { code, body } = await send(verb, { resource, ...options });
      assert(code < 300, `${topic.title}: ${body.message}`);
      const { labels, annotations } = body.metadata;
      return { ...body, metadata: { name, labels, annotations } };
    };
    const created = await write('create', { body: object });
    if (status === undefined) return created;
    return write('update', { name, subresource: 'status', body: { ...created, status } });
  }

  for (const { conditions, object, cases } of generateGroups(topic)) {
    let stored;
    for (const changes of cases) {
      if (verb !== 'create') stored ??= await store(object);
      const { options, ...sent } = withChanges(stored ?? object, changes);
      const body = verb === 'delete' ? options : sent;
      const response = await send(verb, { resource, name, subresource, query, body, asTable });
      yield { input: [...conditions, ...changes], lines: summarize(response, sent) };
      if (isDryRun || response.code >= 300) continue;
      await remove(sent.metadata.name);
      stored = undefined;
    }
    if (stored) await remove(name);
  }
}
