// Serves /statusz (KEP-4827) and /flagz (KEP-4828). Each is plain text, unless the Accept header
// names its kind, as in `application/json;as=Flagz;v=v1beta1;g=config.k8s.io`.
import { notAcceptable } from '../../apimachinery/api-error.ts';
import { formatTime } from '../../apimachinery/time.ts';
import type { Release } from '../../releases/release.ts';
import type { Reply, RequestContext } from '../request-context.ts';
import { encodeJsonBody, prefersPretty } from '../response/json-body.ts';
import { parseAccept } from '../response/negotiate.ts';
import { textReply, warningHeader } from '../response/util.ts';
import { jsonToYaml } from '../response/yaml-body.ts';
import { versionInfo } from './version.ts';

interface Page {
  readonly kind: 'Flagz' | 'Statusz';
  /** The fields of the structured form. */
  readonly fields: object;
  readonly textLines: readonly string[];
}

type Representation =
  | { readonly format: 'text' }
  | { readonly format: 'json' | 'yaml'; readonly version: string };

const componentName = 'apiserver';
const group = 'config.k8s.io';
const deprecatedVersion = 'v1alpha1';
const versions = [deprecatedVersion, 'v1beta1'];

/** `flags` must already be free of secrets. */
export function flagzReply(
  context: RequestContext,
  flags: Readonly<Record<string, string>>,
): Reply {
  const textLines = Object.entries(flags).map(([name, value]) => `${name}=${value}`);
  return pageReply(context, { kind: 'Flagz', fields: { flags }, textLines });
}

const apiRoots = new Set(['/api', '/apis', '/openapi', '/openid', '/.well-known']);

/** `servedPaths` are those of the index at `/`. */
export function statuszReply(
  context: RequestContext,
  release: Release,
  servedPaths: readonly string[],
): Reply {
  const roots = new Set(servedPaths.map((path) => path.split('/', 2).join('/')));
  const paths = [...roots.difference(apiRoots)].sort();
  const uptimeSeconds = Math.floor(process.uptime());
  const { goVersion = '', gitVersion = '' } = versionInfo(release);
  const fields = {
    startTime: formatTime(performance.timeOrigin),
    uptimeSeconds,
    goVersion,
    binaryVersion: gitVersion.slice('v'.length),
    emulationVersion: release.name,
    paths,
  };
  const textLines = [
    '',
    `Started: ${fields.startTime}`,
    `Up: ${formatUptime(uptimeSeconds)}`,
    `Go version: ${goVersion}`,
    `Binary version: ${fields.binaryVersion}`,
    `Emulation version: ${release.name}`,
    `Paths: ${paths.join(' ')}`,
  ];
  return pageReply(context, { kind: 'Statusz', fields, textLines });
}

function formatUptime(seconds: number): string {
  const twoDigits = (count: number): string => String(count % 60).padStart(2, '0');
  const minutes = Math.floor(seconds / 60);
  return `${Math.floor(minutes / 60)} hr ${twoDigits(minutes)} min ${twoDigits(seconds)} sec`;
}

function pageReply(context: RequestContext, { kind, fields, textLines }: Page): Reply {
  const name = kind.toLowerCase();
  const representation = negotiate(context.request.headers.accept ?? '', kind);
  if (representation.format === 'text') {
    const heading = [
      '',
      `${componentName} ${name}`,
      'Warning: This endpoint is not meant to be machine parseable, has no formatting compatibility guarantees and is for debugging purposes only.',
    ];
    return textReply(200, [...heading, ...textLines, ''].join('\n'));
  }
  const { format, version } = representation;
  if (version === deprecatedVersion) {
    const text = `This version of the ${name} endpoint is deprecated. Please use a newer version.`;
    const header = warningHeader(text, context.warnings);
    if (header !== undefined) context.warnings.push(header);
  }
  const apiVersion = `${group}/${version}`;
  const document = { kind, apiVersion, metadata: { name: componentName }, ...fields };
  const json = encodeJsonBody(document, prefersPretty(context));
  const contentType = `application/${format};g=${group};v=${version};as=${kind}`;
  const body = format === 'json' ? json : jsonToYaml(json);
  return { type: 'bytes', code: 200, contentType, body };
}

/** @throws ApiError (406) if the client accepts no representation. */
function negotiate(accept: string, kind: Page['kind']): Representation {
  for (const { type, subtype, parameters } of parseAccept(accept.trim() || '*/*')) {
    const { as, g, v: version } = parameters;
    const accepts = (mediaType: string): boolean =>
      type === '*' ||
      mediaType === `${type}/${subtype}` ||
      (subtype === '*' && mediaType.startsWith(`${type}/`));
    if (as === undefined && g === undefined && version === undefined && accepts('text/plain'))
      return { format: 'text' };
    if (as !== kind || g !== group || version === undefined || !versions.includes(version))
      continue;
    if (accepts('application/json')) return { format: 'json', version };
    if (accepts('application/yaml')) return { format: 'yaml', version };
  }
  throw notAcceptable(['application/json', 'application/yaml', 'text/plain']);
}
