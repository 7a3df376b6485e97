import { join } from 'node:path';
import type { NewestRequest } from '../../servers/install/apt-newest.js';
import { keepProgramWithLibraries } from '../../servers/install/own-libraries.js';
import { unpackPackages } from '../../servers/install/apt-packages.js';
import { etcdWanted, noEtcd, type EtcdBinary } from './etcd-binary.js';

export function unpackEtcd(): Promise<EtcdBinary> {
  return unpackPackages({
    wanted: etcdWanted,
    packages: ['etcd-server'],
    libraries: [],
    program: 'etcd',
    none: noEtcd,
  });
}

export const newestEtcd: NewestRequest = {
  name: 'etcd',
  folder: 'etcd',
  variable: etcdWanted.variable,
  path: 'bin/etcd',
  packages: ['etcd-server'],
  keep: (root, ready) => keepProgramWithLibraries(root, ready, 'etcd'),
  versionCommand: (ready) => [join(ready, 'bin/etcd'), '--version'],
};
