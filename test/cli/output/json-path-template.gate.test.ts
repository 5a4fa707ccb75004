import { parseTemplate } from '../../../cli/output/json-path-template.ts';

const object = {
  metadata: { name: 'shop', labels: { app: 'x', 'app.kubernetes.io/name': 'web' } },
  spec: {
    ports: [
      { port: 80, targetPort: 'http', hosts: [] },
      { port: 443, targetPort: 8443, hosts: ['a'] },
    ],
  },
};

// kubectl prints nothing for the first, and fails for the second.
it.each([
  ["{.metadata.labels['app.kubernetes.io/name']}", 'web'],
  ['{metadata.name}', 'shop'],
])('%s gives "%s"', (template, output) => {
  expect(parseTemplate(template)(object)).toBe(output);
});

it.each([
  ['{.metadata.labels["app"]}', 'invalid array index "app"'],
  ['{.metadata.labels[*]}', 'map is not array or slice'],
  ['{.spec.ports[0:5].port}', 'array index out of bounds: index 4, length 2'],
  ['{.spec.ports[?(@.targetPort=="http")].port}', 'incompatible types for comparison'],
  ['{.spec.ports[?(@.port>80.5)].port}', 'incompatible types for comparison'],
  ['{.metadata.name[0]}', 'string is not array or slice'],
])('%s fails as in kubectl', (template, message) => {
  expect(() => parseTemplate(template)(object)).toThrow(message);
});

it.each([
  ['{range .items[*]}{@},{end}', '1,<no value>,{"a":null},'],
  ['{range .items[*]}{$},{end}', '1,<no value>,{"a":null},'],
  ['{range .items[*]}{.a},{end}', ',,null,'],
  ['{.items[*]}', '1 null {"a":null}'],
])('%s prints null as kubectl does', (template, output) => {
  expect(parseTemplate(template)({ items: [1, null, { a: null }] })).toBe(output);
});
