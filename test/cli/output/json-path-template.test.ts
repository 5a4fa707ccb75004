import { expect, it } from '@jest/globals';
import { parseTemplate } from '../../../cli/output/json-path-template.js';

const object = {
  metadata: { name: 'shop', labels: { app: 'x', 'app.kubernetes.io/name': 'web' } },
  spec: {
    ports: [
      { port: 80, targetPort: 'http', hosts: [] },
      { port: 443, targetPort: 8443, hosts: ['a'] },
    ],
  },
};

// kubectl fails for each of these, or loses values. Scripts for earlier releases rely on them.
it.each([
  ["{.metadata.labels['app.kubernetes.io/name']}", 'web'],
  ['{range .metadata.labels.*}{.},{end}', 'x,web,'],
  ['{metadata.name}', 'shop'],
  ['{.metadata.labels["app"]}', 'x'],
  ['{.metadata.labels[*]}', 'x web'],
  ['{.spec.ports[0:5].port}', '80 443'],
  ['{.spec.ports[?(@.targetPort=="http")].port}', '80'],
  ['{.spec.ports[?(@.port>80.5)].port}', '443'],
  ['{.spec.ports[?(@.hosts[0])].port}', '443'],
  ['{.spec.ports[*].hosts[*]}', 'a'],
  ['{.metadata.name[0]}', ''],
  ['{range .spec.ports[*]}{.port},', '80,443,'],
])('%s gives "%s"', (template, output) => {
  expect(parseTemplate(template)(object)).toBe(output);
});

it.each([
  ['{range .items[*]}{@},{end}', '1,<no value>,{"a":null},'],
  ['{range .items[*]}{$},{end}', '1,<no value>,{"a":null},'],
  ['{range .items[*]}{.a},{end}', ',,null,'],
  ['{.items[*]}', '1 null {"a":null}'],
])('%s prints null as kubectl does', (template, output) => {
  expect(parseTemplate(template)({ items: [1, null, { a: null }] })).toBe(output);
});
