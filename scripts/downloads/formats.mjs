// Wraps the folder of lay-out.mjs as each kind of download.
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { isInstalled, manifest, run } from './tools.mjs';
import { writeWheel } from './wheel.mjs';

/**
 * Each format needs one of the programs in `needs`. `write` returns the path of the new file. It gets the folder to wrap (`tree`), folders
 * for temporary files and for the result (`work`, `out`), the image's `base` if one was named, and the `level` of gzip.
 */
export const formats = {
  archive: { needs: ['tar'], write: writeArchive },
  wheel: { needs: ['zip'], write: writeWheel },
  deb: { needs: ['nfpm', 'go'], write: (job) => writePackage('deb', job) },
  rpm: { needs: ['nfpm', 'go'], write: (job) => writePackage('rpm', job) },
  image: { needs: ['buildah'], write: writeImage },
};

const nfpmModule = 'github.com/goreleaser/nfpm/v2/cmd/nfpm@v2.48.0';
const { version } = manifest;
/** The processor, as Debian and as RPM call it. */
const [debArch, rpmArch] = process.arch === 'x64' ? ['amd64', 'x86_64'] : ['arm64', 'aarch64'];

function writeArchive({ tree, work, out, level }) {
  const tar = join(work, 'archive.tar');
  const flags =
    process.platform === 'darwin'
      ? ['--uid', '0', '--gid', '0', '--no-mac-metadata', '--no-xattrs']
      : ['--owner=0', '--group=0', '--sort=name'];
  run('tar', ['-cf', tar, ...flags, '--numeric-owner', '-C', dirname(tree), basename(tree)]);
  const file = join(out, `${basename(tree)}.tar.gz`);
  writeFileSync(file, gzipSync(readFileSync(tar), { level }));
  return file;
}

/** Only `clusterctl` gets onto the PATH, so the package can be installed beside a system's etcd. */
function writePackage(packager, { tree, work, out, level }) {
  const home = '/usr/lib/clusterctl';
  const copyright = join(work, 'copyright');
  const licences = ['NOTICE', 'LICENSE', 'THIRD-PARTY-LICENSES.txt'];
  writeFileSync(copyright, licences.map((name) => readFileSync(join(tree, name), 'utf8')).join('\n'));
  const config = {
    name: manifest.name,
    version,
    arch: debArch,
    section: 'devel',
    maintainer: 'The clusterctl authors',
    description: manifest.description,
    license: manifest.license,
    contents: [
      { type: 'tree', src: tree, dst: home },
      { type: 'symlink', src: '../lib/clusterctl/clusterctl', dst: '/usr/bin/clusterctl' },
      { packager: 'deb', src: copyright, dst: '/usr/share/doc/clusterctl/copyright' },
      { packager: 'rpm', type: 'dir', dst: '/usr/share/licenses/clusterctl' },
      { packager: 'rpm', type: 'license', src: copyright, dst: '/usr/share/licenses/clusterctl/COPYING' },
    ],
    // These are what Node needs.
    overrides: {
      deb: { depends: ['libc6 (>= 2.28)', 'libatomic1', 'libgcc-s1', 'libstdc++6'] },
      rpm: {
        depends: [
          'libc.so.6(GLIBC_2.28)(64bit)',
          'libatomic.so.1()(64bit)',
          'libgcc_s.so.1()(64bit)',
          'libstdc++.so.6()(64bit)',
        ],
      },
    },
    deb: { compression: `gzip:${level}` },
    rpm: { compression: `gzip:${level}`, buildhost: 'localhost' },
  };
  writeFileSync(join(work, 'nfpm.json'), JSON.stringify(config));
  const name = packager === 'deb' ? `clusterctl_${version}_${debArch}.deb` : `clusterctl-${version}-1.${rpmArch}.rpm`;
  const words = ['package', '--config', 'nfpm.json', '--packager', packager, '--target', join(out, name)];
  if (isInstalled('nfpm')) run('nfpm', words, { cwd: work });
  else run('go', ['run', nfpmModule, ...words], { cwd: work });
  return join(out, name);
}

function writeImage({ tree, work, out, base, level }) {
  const idFile = join(work, 'image-id');
  const chosen = base === undefined ? [] : ['--build-arg', `BASE=${base}`];
  const label = `org.opencontainers.image.version=${version}`;
  run('buildah', ['build', '--isolation', 'chroot', ...chosen, '--label', label, '--iidfile', idFile, tree]);
  const id = readFileSync(idFile, 'utf8');
  const name = `${basename(tree)}.oci.tar`;
  try {
    rmSync(join(out, name), { force: true });
    // A colon in the file's path would begin the image's name.
    const target = `oci-archive:${name}:localhost/clusterctl:${version}`;
    run('buildah', ['push', '--compression-format', 'gzip', '--compression-level', `${level}`, id, target], {
      cwd: out,
    });
  } finally {
    run('buildah', ['rmi', id]);
  }
  return join(out, name);
}
