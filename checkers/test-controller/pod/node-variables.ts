// The first program in a controller's sandbox is Node.js, but the variables are the controller's.
// Those that Node.js would act on pass through it inside one other variable. NODE_EXTRA_CA_CERTS, for
// example, can make its start cost as much as the whole run of a Go controller.

const carrier = 'FRONTDESK_NODE_VARIABLES';

export function hideNodeVariables(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const hidden: NodeJS.ProcessEnv = {};
  const visible: NodeJS.ProcessEnv = {};
  for (const [name, value] of Object.entries(env))
    (name.startsWith('NODE_') ? hidden : visible)[name] = value;
  return { ...visible, [carrier]: JSON.stringify(hidden) };
}

export function restoreNodeVariables(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const { [carrier]: hidden = '{}', ...visible } = env;
  // Safe because `hideNodeVariables` has written it.
  return { ...visible, ...(JSON.parse(hidden) as NodeJS.ProcessEnv) };
}
