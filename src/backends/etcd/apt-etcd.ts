import { join } from 'node:path';
import type { NewestRequest } from '../../servers/install/apt-newest.js';
import { keepProgramWithLibraries } from '../../servers/install/own-libraries.js';
import { unpackPackages } from '../../servers/install/apt-packages.js';
import { etcdVersion, etcdWanted, findEtcd, noEtcd, type EtcdBinary } from './etcd-binary.js';
import type { Installation } from '../../servers/install/installation.js';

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

export const etcdInstallation: Installation = {
  title: 'etcd',
  describe() {
    const program = findEtcd();
    if (program === null) return { missing: 'none found' };
    return { found: `${program.path} ${etcdVersion(program) ?? '(does not start)'} (${program.origin})` };
  },
  advice: () => `etcd is needed only to test locks on etcd\n${noEtcd('').hint}`,
  downloads: [{ name: 'etcd', find: findEtcd, unpack: unpackEtcd }],
  newest: [newestEtcd],
};
