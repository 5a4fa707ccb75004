import {
  hideNodeVariables,
  restoreNodeVariables,
} from '../../../../checkers/test-controller/pod/node-variables.ts';

it("Node.js's variables reach the controller, and a manifest cannot add to them", () => {
  const env = { HOME: '/home', NODE_EXTRA_CA_CERTS: '/ca.crt', NODE_NAME: 'node-1' };
  const hidden = hideNodeVariables({ ...env, FRONTDESK_NODE_VARIABLES: '{"NODE_OPTIONS":"-r a"}' });
  expect(Object.keys(hidden)).toEqual(['HOME', 'FRONTDESK_NODE_VARIABLES']);
  expect(restoreNodeVariables(hidden)).toEqual(env);
});
