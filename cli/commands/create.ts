// frontdesk create and run, which build an object from flags. `create -f` is in replace.ts.
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import { pemBlocks } from '../../apiserver/apimachinery/pem.ts';
import { resourcePath, RestMapper } from '../../client/rest-mapper.ts';
import { UsageError } from '../../runtime/options/flag-parser.ts';
import { readConfigMapData, readSecretData } from '../client/data-sources.ts';
import { parseKubectlArguments } from '../client/flags.ts';
import type { ClientHost } from '../client/host.ts';
import { KubectlOnlyError } from '../client/kubectl-only-error.ts';
import { chooseSubcommand } from '../client/subcommand.ts';
import {
  commonFlags,
  createFlags,
  secretFlags,
  splitPair,
  writeFlags,
  type WriteFlags,
} from '../client/write-flags.ts';
import { Writer } from '../client/writer.ts';
import { createFromManifests } from './replace.ts';

export async function create(argv: readonly string[], host: ClientHost): Promise<number> {
  const kind = kindOf(argv);
  switch (kind) {
    case undefined:
      return createFromManifests(argv, host);
    case 'configmap':
    case 'cm':
      return createConfigMap(argv, host);
    case 'deployment':
    case 'deploy':
      return createDeployment(argv, host);
    case 'namespace':
    case 'ns':
      return createNamespace(argv, host);
    case 'secret':
      return createSecret(argv.toSpliced(argv.indexOf(kind), 1), host);
    case 'serviceaccount':
    case 'sa':
      return createServiceAccount(argv, host);
    default:
      if (/\.(?:ya?ml|json)$/.test(kind))
        throw new UsageError('name the manifests with -f: create -f FILE');
      throw new KubectlOnlyError(
        `create builds a configmap, deployment, namespace, secret or serviceaccount, but no ${JSON.stringify(kind)}`,
      );
  }
}

/** The kind usually comes first. Its flags may be unknown here, as those of a Job are. */
function kindOf(argv: readonly string[]): string | undefined {
  const [first] = argv;
  if (first?.startsWith('-') !== true) return first;
  return parseKubectlArguments(writeFlags.create, 'create', argv).positionals[0];
}

async function createConfigMap(argv: readonly string[], host: ClientHost): Promise<number> {
  const { flags, positionals } = parseKubectlArguments(createFlags.configmap, 'create', argv);
  const metadata = { name: onlyName(positionals.slice(1)) };
  const data = await readConfigMapData(flags, host);
  return send({ apiVersion: 'v1', kind: 'ConfigMap', metadata, ...data }, 'create', flags, host);
}

function createNamespace(argv: readonly string[], host: ClientHost): Promise<number> {
  const { flags, positionals } = parseKubectlArguments(commonFlags, 'create', argv);
  const metadata = { name: onlyName(positionals.slice(1)) };
  const object = { apiVersion: 'v1', kind: 'Namespace', metadata, spec: {}, status: {} };
  return send(object, 'create', { ...flags, namespace: undefined }, host);
}

function createServiceAccount(argv: readonly string[], host: ClientHost): Promise<number> {
  const { flags, positionals } = parseKubectlArguments(commonFlags, 'create', argv);
  const metadata = { name: onlyName(positionals.slice(1)) };
  return send({ apiVersion: 'v1', kind: 'ServiceAccount', metadata }, 'create', flags, host);
}

function createSecret(fullArgv: readonly string[], host: ClientHost): Promise<number> {
  const [type, argv] = chooseSubcommand('create secret', secretFlags, fullArgv);
  return type === 'tls' ? createTlsSecret(argv, host) : createGenericSecret(argv, host);
}

async function createGenericSecret(argv: readonly string[], host: ClientHost): Promise<number> {
  const { flags, positionals } = parseKubectlArguments(secretFlags.generic, 'create', argv);
  const metadata = { name: onlyName(positionals) };
  const data = await readSecretData(flags, host);
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata, ...data, type: flags.type };
  return send(secret, 'create', flags, host);
}

async function createTlsSecret(argv: readonly string[], host: ClientHost): Promise<number> {
  const { flags, positionals } = parseKubectlArguments(secretFlags.tls, 'create', argv);
  const metadata = { name: onlyName(positionals) };
  if (flags.cert === undefined || flags.key === undefined)
    throw new UsageError('key and cert must be specified');
  const certificate = await readPem(flags.cert, 'CERTIFICATE', host);
  const key = await readPem(flags.key, 'PRIVATE KEY', host);
  await host.checkKeyPair?.(certificate.toString(), key.toString());
  const data = { 'tls.crt': certificate.toString('base64'), 'tls.key': key.toString('base64') };
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata, data, type: 'kubernetes.io/tls' };
  return send(secret, 'create', flags, host);
}

async function readPem(path: string, label: string, host: ClientHost): Promise<Buffer> {
  const bytes = Buffer.from(await host.readFile(path));
  const block = [...pemBlocks(bytes.toString())].find((each) => each.label.endsWith(label));
  if (block === undefined) throw new Error(`failed to find a PEM block "${label}" in ${path}`);
  if (block.hasHeaders || block.label.startsWith('ENCRYPTED'))
    throw new Error(`${path} is encrypted; a TLS Secret needs a key without a passphrase`);
  return bytes;
}

function createDeployment(argv: readonly string[], host: ClientHost): Promise<number> {
  const end = argv.includes('--') ? argv.indexOf('--') : argv.length;
  const [args, command] = [argv.slice(0, end), argv.slice(end + 1)];
  const { flags, positionals } = parseKubectlArguments(createFlags.deployment, 'create', args);
  const name = onlyName(positionals.slice(1));
  const { image: images = [], replicas, port } = flags;
  if (images.length === 0) throw new UsageError('required flag "image" not set');
  if (images.length > 1 && command.length > 0)
    throw new UsageError('cannot specify multiple --image options and command');
  const containers = images.map((image, index) => ({
    name: containerNameOf(image),
    image,
    ...(command.length > 0 && { command }),
    ...(index === 0 && port !== undefined && { ports: [{ containerPort: port }] }),
    resources: {},
  }));
  const labels = { app: name };
  const template = { metadata: { labels }, spec: { containers } };
  const deployment = {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name, labels },
    spec: { replicas, selector: { matchLabels: labels }, strategy: {}, template },
    status: {},
  };
  return send(deployment, 'create', flags, host);
}

/** `registry.example:5000/team/my_app:1` gives `my-app`. */
const containerNameOf = (image: string): string =>
  image
    .replace(/^.*\//, '')
    .replace(/[:@].*/, '')
    .replace(/[_.]/g, '-')
    .toLowerCase();

export function run(argv: readonly string[], host: ClientHost): Promise<number> {
  const { flags, positionals } = parseKubectlArguments(writeFlags.run, 'run', argv);
  const [name, ...words] = positionals;
  if (name === undefined) throw new UsageError('NAME is required for run');
  const { image, port, env } = flags;
  if (image === undefined) throw new UsageError('required flag "image" not set');
  const container = {
    name,
    image,
    ...(words.length > 0 && { [flags.command === true ? 'command' : 'args']: words }),
    ...(env !== undefined && { env: env.map(toEnvVar) }),
    ...(port !== undefined && { ports: [{ containerPort: port }] }),
    resources: {},
  };
  const labels = flags.labels?.map((pair) => splitPair(pair, 'label'));
  const pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, labels: labels === undefined ? { run: name } : Object.fromEntries(labels) },
    spec: { containers: [container], dnsPolicy: 'ClusterFirst', restartPolicy: flags.restart },
    status: {},
  };
  return send(pod, 'run', flags, host);
}

function toEnvVar(pair: string): { name: string; value?: string } {
  const [name, value] = splitPair(pair, 'env');
  return value === '' ? { name } : { name, value };
}

function onlyName(words: readonly string[]): string {
  const [name] = words;
  if (name === undefined || words.length > 1)
    throw new UsageError(`exactly one NAME is required, got ${words.length}`);
  return name;
}

async function send(
  built: KubeObject,
  verb: string,
  flags: WriteFlags,
  host: ClientHost,
): Promise<number> {
  const writer = new Writer(verb, flags, host);
  const { apiVersion, kind } = built;
  const { namespace } = flags;
  const object = { ...built, metadata: { ...built.metadata, ...(namespace && { namespace }) } };
  // A client dry run is the usual way to write a first manifest, so it needs no server.
  if (flags['dry-run'] === 'client') {
    writer.print({ groupVersion: apiVersion, singular: kind.toLowerCase() }, object, 'created');
    return 0;
  }
  await writer.withClient(async (client) => {
    const resource = await new RestMapper(client).resolveKind(apiVersion, kind);
    const path = resourcePath(resource, namespace ?? client.namespace, object.metadata.name);
    const created = await writer.endpoint(client, path).create(object);
    writer.print(resource, created ?? object, 'created');
  });
  return 0;
}
