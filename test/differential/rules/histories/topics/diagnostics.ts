// The endpoints that describe the server: who may read them, and the form of each representation.
// Their values differ between the two programs, and are not compared.
import { load } from 'js-yaml';
import { warningsOf } from '../../observe.ts';

const callers = {
  anonymous: { token: '' },
  'a user': { user: { name: 'bob' } },
  'a monitor': { user: { name: 'bob', groups: ['system:monitoring'] } },
};

const acceptHeadersFor = (kind) => [
  '',
  '*/*',
  'text/*',
  'text/plain',
  'text/html',
  'application/json',
  'application/json, */*',
  'application/json;as=Table;v=v1;g=meta.k8s.io',
  `application/json;as=${kind};v=v1;g=config.k8s.io`,
  `application/json;as=${kind};v=v1;g=config.k8s.io,text/plain`,
  `application/json;as=${kind};v=v1beta1`,
  `application/json;as=${kind};v=v1alpha1;g=config.k8s.io`,
  ...['*/*', 'application/json', 'application/yaml', 'application/cbor', 'text/plain'].map(
    (mediaType) => `${mediaType};as=${kind};v=v1beta1;g=config.k8s.io`,
  ),
];

function describePage({ code, headers, text }) {
  if (code !== 200) return [`code ${code}`];
  const type = headers['content-type'];
  const lines = [`code ${code}`, type, ...warningsOf({ headers })];
  if (type.startsWith('text/')) return [...lines, ...text.split('\n').slice(1, 3)];
  const { kind, apiVersion, metadata, ...fields } = load(text);
  const types = Object.entries(fields).map(([name, value]) => `${name} is ${typeof value}`);
  return [...lines, `${apiVersion} ${kind} ${JSON.stringify(metadata)}`, ...types];
}

async function observeSlis({ api }) {
  await api.send('GET', '/livez');
  const { text } = await api.send('GET', '/metrics/slis');
  const lines = text.split('\n').filter((line) => /^# TYPE|"ping".*"livez"/.test(line));
  return { input: 'the results of health checks', lines };
}

async function observeSharedTypes(session) {
  const { definitions } = await session.setUp('GET', '/openapi/v2');
  const lines = Object.keys(definitions).filter((name) => name.startsWith('io.k8s.apimachinery'));
  return { input: 'the shared types in OpenAPI v2', lines };
}

export const diagnosticsTopic = {
  title: 'diagnostic endpoints',
  async *run(session) {
    for (const path of ['/flagz', '/statusz', '/metrics/slis'])
      for (const [name, caller] of Object.entries(callers)) {
        const { code } = await session.send({ path, ...caller });
        yield { input: `${path} by ${name}`, lines: [`code ${code}`] };
      }
    for (const kind of ['Flagz', 'Statusz'])
      for (const accept of acceptHeadersFor(kind)) {
        const path = `/${kind.toLowerCase()}`;
        const headers = { Accept: accept };
        const response = await session.api.send('GET', path, undefined, { headers });
        yield { input: `${path} as ${accept}`, lines: describePage(response) };
      }
    yield observeSlis(session);
    yield observeSharedTypes(session);
  },
};
