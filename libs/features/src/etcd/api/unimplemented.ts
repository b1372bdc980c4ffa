/** The methods of etcd that answer UNIMPLEMENTED, each with the command that replaces it. */
import { GrpcStatus } from '@kvstore/contract';
import type { EtcdStatus } from './errors.ts';

interface UnimplementedMethod {
  readonly grpcPath: string;
  /** The JSON path, relative to `/v3/`. */
  readonly route: string;
  readonly status: EtcdStatus;
}

export const UNIMPLEMENTED: readonly UnimplementedMethod[] = [
  replaced('Cluster/MemberAdd', 'cluster/member/add', 'member add'),
  replaced('Cluster/MemberRemove', 'cluster/member/remove', 'member remove'),
  replaced('Cluster/MemberUpdate', 'cluster/member/update', 'member'),
  replaced('Cluster/MemberPromote', 'cluster/member/promote', 'member add'),
  replaced('Maintenance/Snapshot', 'maintenance/snapshot', 'backup now'),
  replaced('Maintenance/Hash', 'maintenance/hash', 'status'),
  replaced('Maintenance/HashKV', 'maintenance/hashkv', 'status'),
  replaced('Maintenance/MoveLeader', 'maintenance/transfer-leadership', 'leader transfer'),
  replaced('Maintenance/Downgrade', 'maintenance/downgrade', 'docs upgrading'),
  replaced('Auth/AuthEnable', 'auth/enable', 'user set'),
  replaced('Auth/AuthDisable', 'auth/disable', 'docs security'),
  replaced('Auth/UserAdd', 'auth/user/add', 'user set'),
  replaced('Auth/UserGet', 'auth/user/get', 'user list'),
  replaced('Auth/UserList', 'auth/user/list', 'user list'),
  replaced('Auth/UserDelete', 'auth/user/delete', 'user delete'),
  replaced('Auth/UserChangePassword', 'auth/user/changepw', 'user set'),
  replaced('Auth/UserGrantRole', 'auth/user/grant', 'user set'),
  replaced('Auth/UserRevokeRole', 'auth/user/revoke', 'user set'),
  replaced('Auth/RoleAdd', 'auth/role/add', 'role set'),
  replaced('Auth/RoleGet', 'auth/role/get', 'role list'),
  replaced('Auth/RoleList', 'auth/role/list', 'role list'),
  replaced('Auth/RoleDelete', 'auth/role/delete', 'role delete'),
  replaced('Auth/RoleGrantPermission', 'auth/role/grant', 'role set'),
  replaced('Auth/RoleRevokePermission', 'auth/role/revoke', 'role set'),
];

function replaced(method: string, route: string, command: string): UnimplementedMethod {
  const message = `KVStore does not implement ${method} of etcd. Use \`kvstore ${command}\`.`;
  const status = { code: GrpcStatus.unimplemented, message };
  return { grpcPath: `/etcdserverpb.${method}`, route, status };
}
