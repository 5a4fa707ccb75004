// Implements etcdserverpb.Auth by delegating to AuthAdmin.
import type { Revision } from '../../kv.ts';
import type { AuthAdmin, KeyPermission, MemberApi } from '../../member-api.ts';
import { StoreError } from '../../errors.ts';
import { unary, type Call, type MethodHandler } from '../handler-types.ts';
import { enums, type Methods, type Permission } from '../messages.ts';
import { responseHeader } from './headers.ts';

export function authService(node: MemberApi): readonly MethodHandler[] {
  return [...generalMethods(node), ...users(node), ...roles(node)];
}

function generalMethods(node: MemberApi): readonly MethodHandler[] {
  const { auth } = node;
  return [
    unary('etcdserverpb.Auth/AuthEnable', async (_, call) => {
      const revision = await auth.enable(await call.caller());
      return { header: responseHeader(node, revision) };
    }),
    unary('etcdserverpb.Auth/AuthDisable', async (_, call) => {
      const revision = await auth.disable(await call.caller());
      return { header: responseHeader(node, revision) };
    }),
    unary('etcdserverpb.Auth/AuthStatus', async (_, call) => {
      const { enabled, authRevision } = await auth.status(await call.caller());
      return { header: responseHeader(node), enabled, authRevision };
    }),
    // The caller is not resolved here, so that a client with an expired token can get a new one.
    unary('etcdserverpb.Auth/Authenticate', async ({ name, password }) => {
      const token = await auth.authenticate(name, password);
      return { header: responseHeader(node), token };
    }),
  ];
}

function users(node: MemberApi): readonly MethodHandler[] {
  const { auth } = node;
  const change = mutationFactory(node);
  return [
    change('etcdserverpb.Auth/UserAdd', (request, caller) => {
      const { name, password, hashedPassword, options } = request;
      const isPasswordless = options?.no_password ?? false;
      const plaintext = isPasswordless || hashedPassword !== '' ? undefined : password;
      return auth.addUser(name, plaintext, hashedPassword || undefined, caller);
    }),
    unary('etcdserverpb.Auth/UserGet', async ({ name }, call) => {
      const granted = await auth.getUser(name, await call.caller());
      return { header: responseHeader(node), roles: granted };
    }),
    unary('etcdserverpb.Auth/UserList', async (_, call) => {
      const names = await auth.listUsers(await call.caller());
      return { header: responseHeader(node), users: names };
    }),
    change('etcdserverpb.Auth/UserDelete', ({ name }, caller) => auth.deleteUser(name, caller)),
    change('etcdserverpb.Auth/UserChangePassword', (request, caller) => {
      const { name, password, hashedPassword } = request;
      const plaintext = hashedPassword === '' ? password : undefined;
      return auth.changePassword(name, plaintext, hashedPassword || undefined, caller);
    }),
    change('etcdserverpb.Auth/UserGrantRole', ({ user, role }, caller) =>
      auth.grantRole(user, role, caller),
    ),
    change('etcdserverpb.Auth/UserRevokeRole', ({ name, role }, caller) =>
      auth.revokeRole(name, role, caller),
    ),
  ];
}

function roles(node: MemberApi): readonly MethodHandler[] {
  const { auth } = node;
  const change = mutationFactory(node);
  return [
    change('etcdserverpb.Auth/RoleAdd', ({ name }, caller) => auth.addRole(name, caller)),
    unary('etcdserverpb.Auth/RoleGet', async ({ role }, call) => {
      const permissions = await auth.getRole(role, await call.caller());
      return { header: responseHeader(node), perm: permissions.map(toWirePermission) };
    }),
    unary('etcdserverpb.Auth/RoleList', async (_, call) => {
      const names = await auth.listRoles(await call.caller());
      return { header: responseHeader(node), roles: names };
    }),
    change('etcdserverpb.Auth/RoleDelete', ({ role }, caller) => auth.deleteRole(role, caller)),
    change('etcdserverpb.Auth/RoleGrantPermission', ({ name, perm }, caller) => {
      if (!perm) throw new StoreError('permission-not-given');
      return auth.grantPermission(name, fromWirePermission(perm), caller);
    }),
    change('etcdserverpb.Auth/RoleRevokePermission', ({ role, key, range_end }, caller) =>
      auth.revokePermission(role, key, range_end.length > 0 ? range_end : undefined, caller),
    ),
  ];
}

/** Returns a factory for mutating methods whose response contains only a header. */
function mutationFactory(node: MemberApi) {
  return <Path extends AuthChange>(
    path: Path,
    run: (request: Methods[Path][0], caller: AuthCaller) => Promise<Revision>,
  ): MethodHandler =>
    unary<AuthChange>(path, async (request, call: Call) => {
      // Safe because the request was decoded for this path.
      const typedRequest = request as Methods[Path][0];
      const revision = await run(typedRequest, await call.caller());
      return { header: responseHeader(node, revision) };
    });
}

type AuthCaller = Parameters<AuthAdmin['enable']>[0];
type AuthChange =
  | `etcdserverpb.Auth/User${'Add' | 'Delete' | 'ChangePassword' | 'GrantRole' | 'RevokeRole'}`
  | `etcdserverpb.Auth/Role${'Add' | 'Delete' | 'GrantPermission' | 'RevokePermission'}`;

const typeNumbers = {
  read: enums.PermissionType.READ,
  write: enums.PermissionType.WRITE,
  readwrite: enums.PermissionType.READWRITE,
} as const satisfies Record<KeyPermission['type'], number>;
const typeNames = ['read', 'write', 'readwrite'] as const;

function toWirePermission({ type, key, end }: KeyPermission): Permission {
  return { permType: typeNumbers[type], key, range_end: end ?? new Uint8Array(0) };
}

function fromWirePermission({ permType, key, range_end }: Permission): KeyPermission {
  const type = typeNames[permType];
  if (type === undefined) throw new StoreError('invalid-auth-management');
  return range_end.length === 0 ? { type, key } : { type, key, end: range_end };
}
