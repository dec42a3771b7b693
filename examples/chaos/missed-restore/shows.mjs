// Exits with 1 unless the page shows the value that the scenario has put into etcd.
const expected = process.argv[2];
const shown = await (await fetch(`http://127.0.0.1:${process.env.CLUSTERCTL_PORT_APP}/`)).text();
console.log(`etcd has ${expected}, and the page shows ${shown}`);
process.exitCode = shown === expected ? 0 : 1;
