// Generates JSONPath expressions for one object. Most follow its structure, so that they match.
import { Random } from '../../store-simulation/random.ts';

export const spec = {
  name: 'shop',
  empty: '',
  replicas: 3,
  ratio: 0.5,
  sizes: [1500000.5, 0.00001, 9007199254740991],
  paused: false,
  none: null,
  nothing: {},
  labels: { 'app.kubernetes.io/name': 'a<b & "é"' },
  args: [],
  mixed: [1, 'a', null, true, [2], { port: 1 }],
  grid: [[1, 2], [], [3]],
  containers: [
    { name: 'app', image: 'shop:1', weight: 1.5, ports: [{ port: 80 }, { port: 443 }], on: true },
    { name: 'logs', image: 'logs:2', weight: 2.5, ports: [], on: false },
    { name: 'a)b', weight: 0.5, ports: [{ port: 53 }] },
  ],
};

const indexes = [
  '',
  '0',
  '1',
  '-1',
  '*',
  '*',
  '2',
  '5',
  '-4',
  ':',
  '1:',
  ':1',
  '0:2',
  '-2:',
  '::2',
  '1:1',
  '2:1',
  ':9',
  ':-1',
  '::0',
  '::-1',
  '0,1',
  '0, -1',
  '*,0',
  '0,',
  ' 0',
  '-',
  'x',
];
const operators = ['==', '==', '!=', '<', '<=', '>', '>=', ' == ', '=', '=~'];
const literals = [
  '"app"',
  "'logs'",
  '"a)b"',
  '80',
  '1',
  '-1',
  '1.5',
  '2.0',
  'true',
  'app',
  '@.name',
];
const texts = [
  ' ',
  ',',
  'a: ',
  '}',
  '{"\\n"}',
  "{'\\t'}",
  '{"}"}',
  '{"\\u00e9\\x41\\101"}',
  '{"\\q"}',
  '{1.50}',
  '{true}',
];
const strayCharacters = [
  '.',
  '[',
  ']',
  '"',
  "'",
  '\\',
  '$',
  '@',
  ' ',
  ',',
  '*',
  '(',
  ')',
  '{',
  '}',
  '-',
];

const isMap = (value) => typeof value === 'object' && value !== null && !Array.isArray(value);

export function createGenerator(seed: number) {
  const random = new Random(seed);

  function field(value) {
    const key =
      isMap(value) && random.chance(0.95) ? random.pick([...Object.keys(value), 'other']) : 'name';
    const escaped = random.chance(0.9) ? key.replaceAll('.', '\\.') : key;
    const forms = [
      `['${escaped}']`,
      `['${escaped}','name']`,
      `["${escaped}"]`,
      `..${escaped}`,
      '.*',
    ];
    return [random.chance(0.8) ? `.${escaped}` : random.pick(forms), value?.[key]];
  }

  function filter(item) {
    const left = `@${steps(item, 1 + random.integer(2))[0]}`;
    return `[?(${random.chance(0.25) ? left : left + random.pick(operators) + random.pick(literals)})]`;
  }

  /** Returns a path from `start`, and a value that it probably selects. */
  function steps(start, count) {
    let [path, value] = ['', start];
    for (let index = 0; index < count; index++) {
      if ((typeof value !== 'object' || value === null) && random.chance(0.8)) break;
      if (Array.isArray(value) ? random.chance(0.9) : random.chance(0.05)) {
        value = Array.isArray(value) ? value[0] : undefined;
        path += random.chance(0.35) ? filter(value) : `[${random.pick(indexes)}]`;
      } else {
        const [text, child] = field(value);
        [path, value] = [path + text, child];
      }
    }
    return [path, value];
  }

  function fromRoot() {
    const [prefix, start] = random.chance(0.5)
      ? ['.spec.containers', spec.containers]
      : ['.spec', spec];
    const [path, value] = steps(start, 1 + random.integer(4));
    return [prefix + path, value];
  }

  function withTypo(text) {
    if (!random.chance(0.12)) return text;
    const index = 1 + random.integer(text.length);
    return (
      text.slice(0, index) +
      (random.chance(0.6) ? random.pick(strayCharacters) : '') +
      text.slice(index + random.integer(2))
    );
  }

  function range([path, item], depth) {
    const inner = depth > 0 && random.chance(0.3) ? range(steps(item, 2), depth - 1) : '';
    return `{range ${path}}{${steps(item, 2)[0] || '@'}}${inner}${random.pick(texts)}${random.chance(0.9) ? '{end}' : ''}`;
  }

  return {
    path: () => withTypo(fromRoot()[0]),
    template: () =>
      withTypo(
        random.chance(0.2)
          ? range(fromRoot(), 1)
          : `{${random.pick(['', '', '', '$', ' '])}${fromRoot()[0]}}${random.chance(0.2) ? random.pick(texts) : ''}`,
      ),
  };
}

/** Go visits the keys of a map in a random order, which decides the order of these results. */
export const dependsOnMapOrder = (expression: string): boolean => /\.\.|\.\*|'\*/.test(expression);
