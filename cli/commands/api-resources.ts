// frontdesk api-resources.
import { parseApiVersion } from '../../apiserver/apimachinery/kube-object.ts';
import { RestMapper, type ServedResource } from '../../client/rest-mapper.ts';
import { switchFlag, textFlag } from '../../cluster/flags/parser/flag-builders.ts';
import { oneOf } from '../../cluster/flags/parser/value-parsers.ts';
import { compareAscending } from '../../runtime/collections/compare.ts';
import { UsageError, type FlagValues } from '../../runtime/options/flag-parser.ts';
import { clientFlags, parseKubectlArguments } from '../client/flags.ts';
import { connect, type ClientHost } from '../client/host.ts';
import { commaListFlag, namespacedFlags } from '../client/write-flags.ts';
import { formatColumns } from '../output/table.ts';

export const apiResourcesFlags = {
  ...namespacedFlags,
  'api-group': {
    ...textFlag('GROUP', "List only this API group. The core group is ''."),
    parse: (text: string): string => text,
  },
  namespaced: {
    ...switchFlag('List only namespaced resources, or with =false only cluster-scoped ones.'),
    default: undefined,
  },
  verbs: commaListFlag('VERB', 'List only the resources that support this verb.'),
  categories: commaListFlag('NAME', 'List only the resources in this category.'),
  'sort-by': { ...textFlag('FIELD', 'Sort by name or kind.'), parse: oneOf('name', 'kind') },
  'no-headers': clientFlags['no-headers'],
  output: {
    ...textFlag('FORMAT', 'Output format: wide or name.'),
    shorthand: 'o',
    parse: oneOf('wide', 'name'),
  },
};

type Flags = FlagValues<typeof apiResourcesFlags>;

const groupOf = ({ groupVersion }: ServedResource): string => parseApiVersion(groupVersion).group;

export async function apiResources(argv: readonly string[], host: ClientHost): Promise<number> {
  const { flags, positionals } = parseKubectlArguments(apiResourcesFlags, 'api-resources', argv);
  if (positionals.length > 0)
    throw new UsageError(`unexpected arguments: ${positionals.join(' ')}`);
  const client = await connect(host, flags);
  try {
    const { resources, failures } = await new RestMapper(client).listPreferred();
    const keyOf = {
      name: (it: ServedResource) => it.plural,
      kind: (it: ServedResource) => it.kind,
    };
    const sortKey = flags['sort-by'] === undefined ? groupOf : keyOf[flags['sort-by']];
    const listed = resources
      .filter((resource) => isListed(resource, flags))
      .sort(
        (a, b) => compareAscending(sortKey(a), sortKey(b)) || compareAscending(a.plural, b.plural),
      );
    host.stdout(format(listed, flags));
    if (failures.length > 0) throw new Error(`discovery failed for ${failures.join(', ')}`);
    return 0;
  } finally {
    client.close();
  }
}

const isListed = (resource: ServedResource, flags: Flags): boolean =>
  resource.verbs.length > 0 &&
  [undefined, groupOf(resource)].includes(flags['api-group']) &&
  [undefined, resource.namespaced].includes(flags.namespaced) &&
  (flags.verbs ?? []).every((verb) => resource.verbs.includes(verb)) &&
  (flags.categories ?? []).every((category) => resource.categories.includes(category));

function format(resources: readonly ServedResource[], flags: Flags): string {
  if (flags.output === 'name')
    return resources
      .map((it) => `${[it.plural, groupOf(it)].filter(Boolean).join('.')}\n`)
      .join('');
  const heading = ['NAME', 'SHORTNAMES', 'APIVERSION', 'NAMESPACED', 'KIND', 'VERBS', 'CATEGORIES'];
  const rows = resources.map((it) => [
    it.plural,
    it.shortNames.join(),
    it.groupVersion,
    String(it.namespaced),
    it.kind,
    it.verbs.join(),
    it.categories.join(),
  ]);
  const columnCount = flags.output === 'wide' ? heading.length : heading.indexOf('VERBS');
  const lines = flags['no-headers'] === true ? rows : [heading, ...rows];
  return formatColumns(lines.map((cells) => cells.slice(0, columnCount)));
}
