#!/usr/bin/env python3
"""Measure when a real Kubernetes control plane marks an unresponsive node as lost, and what happens to its pods.

The API server, etcd, scheduler and controller manager are real, with default settings. Each node is a thread that
imitates a kubelet's API calls: it renews its Lease every 10 s, and reports its pods as ready. To simulate a failure,
the thread stops doing both.

    ip netns exec NAMESPACE lab.py FOLDER_OF_PROGRAMS WORK_FOLDER > trials.csv
"""

import csv
import datetime
import json
import random
import socket
import ssl
import subprocess
import sys
import threading
import time
import urllib.error
import urllib.request
from pathlib import Path

if [name for _, name in socket.if_nameindex() if name not in ("lo", "sit0", "tunl0")]:
    sys.exit("run this script in its own network namespace, with only the loopback interface")

BIN, WORK = map(Path, sys.argv[1:3])
API = "https://127.0.0.1:6443"
TLS = ssl._create_unverified_context()  # the API server makes its own certificate
NODES = {f"{zone}{number}": zone for zone in "abc" for number in range(12)} | {f"d{n}": "d" for n in range(3)}
SINGLE_FAILURES = [f"{zone}{number}" for number in range(5) for zone in "abc"]
"""Nodes that fail one by one, before all of zone d fails. They are under 55 % of a zone, where evictions stop."""
ZONE, HOST = "topology.kubernetes.io/zone", "kubernetes.io/hostname"
PODS, LEASES = "api/v1/namespaces/default/pods", "apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases"
COLUMNS = ["node_unknown", "pod_not_ready", "endpoint_not_ready", "tainted", "pod_evicted", "deployment_replaced",
           "statefulset_replaced"]  # fmt: skip
silent: dict[str, float] = {}
renewed: dict[str, float] = {}
seen: dict[tuple[str, str], float] = {}


def request(method, path, body=None):
    kind = "application/strategic-merge-patch+json" if method == "PATCH" else "application/json"
    data = None if body is None else json.dumps(body).encode()
    head = {"Authorization": "Bearer lab", "Content-Type": kind}
    return urllib.request.urlopen(urllib.request.Request(f"{API}/{path}", data, head, method=method), context=TLS)


def api(method, path, body=None):
    with request(method, path, body) as answer:
        return json.load(answer)


def now(form="%Y-%m-%dT%H:%M:%SZ"):
    return datetime.datetime.now(datetime.UTC).strftime(form)


def start_thread(function, *arguments):
    threading.Thread(target=function, args=arguments, daemon=True).start()


def watch(path, on_object):
    def stream_events():
        while True:
            for line in request("GET", f"{path}?watch=1"):
                event = json.loads(line)
                if event["type"] in ("ADDED", "MODIFIED"):
                    on_object(event["object"])

    start_thread(stream_events)


def record_event(node, what):
    if node in silent:
        seen.setdefault((node, what), time.time() - silent[node])


def kubelet(node):
    capacity = {"cpu": "8", "memory": "8Gi", "pods": "110"}
    ready = {"type": "Ready", "status": "True", "lastHeartbeatTime": now()}
    status = {"capacity": capacity, "allocatable": capacity, "conditions": [ready]}
    labels = {ZONE: NODES[node], HOST: node}
    api("POST", "api/v1/nodes", {"metadata": {"name": node, "labels": labels}, "status": status})
    lease = {"holderIdentity": node, "leaseDurationSeconds": 40, "renewTime": now("%Y-%m-%dT%H:%M:%S.%fZ")}
    api("POST", LEASES, {"metadata": {"name": node}, "spec": lease})
    time.sleep(random.uniform(0, 10))
    while node not in silent:
        api("PATCH", f"{LEASES}/{node}", {"spec": {"renewTime": now("%Y-%m-%dT%H:%M:%S.%fZ")}})
        renewed[node] = time.time()
        time.sleep(10 * random.uniform(1, 1.04))  # the jitter of the kubelet's lease controller


def on_pod(pod):
    meta, node = pod["metadata"], pod["spec"].get("nodeName")
    kind, _, first = meta["labels"]["app"].partition("-")
    conditions = {one["type"]: one["status"] for one in pod["status"].get("conditions", [])}
    if node and node != first:
        record_event(first, f"{kind}_replaced")
    if conditions.get("Ready") == "False":
        record_event(node, "pod_not_ready")
    if "deletionTimestamp" in meta:
        record_event(node, "pod_evicted")
    if node and node not in silent and "Ready" not in conditions:
        address = f"10.1.{random.randrange(250)}.{random.randrange(1, 250)}"
        status = {"phase": "Running", "podIP": address, "conditions": [{"type": "Ready", "status": "True"}]}
        api("PATCH", f"{PODS}/{meta['name']}/status", {"status": status})


def on_node(node):
    name = node["metadata"]["name"]
    if any(one["type"] == "Ready" and one["status"] == "Unknown" for one in node["status"]["conditions"]):
        record_event(name, "node_unknown")
    if any(one["effect"] == "NoExecute" for one in node["spec"].get("taints", [])):
        record_event(name, "tainted")


def on_endpoint_slice(one):
    for endpoint in one.get("endpoints") or []:
        if not endpoint["conditions"].get("ready"):
            record_event(endpoint.get("nodeName"), "endpoint_not_ready")


def create_pods(node):
    """Create a one-pod Deployment and StatefulSet that prefer this node, and a Service for the StatefulSet."""
    preference = {"weight": 100, "preference": {"matchExpressions": [{"key": HOST, "operator": "In", "values": [node]}]}}
    spec = {"containers": [{"name": "c", "image": "none"}],
            "affinity": {"nodeAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": [preference]}}}  # fmt: skip
    for kind in ("deployment", "statefulset"):
        labels = {"app": f"{kind}-{node}"}
        workload = {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": spec}}
        api("POST", f"apis/apps/v1/namespaces/default/{kind}s", {"metadata": {"name": labels["app"]}, "spec": workload})
    service = {"selector": labels, "ports": [{"port": 5432}]}
    api("POST", "api/v1/namespaces/default/services", {"metadata": {"name": node}, "spec": service})


def start(program, options):
    with (WORK / f"{program}.log").open("wb") as log:
        return subprocess.Popen([BIN / program, *options.split()], stdout=log, stderr=log)


def measure(programs):
    WORK.mkdir(parents=True)
    subprocess.run(f"openssl genrsa -out {WORK}/sa.key 2048".split(), check=True)
    (WORK / "tokens").write_text('lab,lab,1,"system:masters"\n')
    (WORK / "kubeconfig").write_text(
        "apiVersion: v1\nkind: Config\ncurrent-context: lab\ncontexts: [{name: lab, context: {cluster: lab, user: lab}}]\n"
        f"clusters: [{{name: lab, cluster: {{server: '{API}', insecure-skip-tls-verify: true}}}}]\n"
        "users: [{name: lab, user: {token: lab}}]\n"
    )
    programs.append(start("etcd", f"--data-dir {WORK}/etcd --log-level warn --unsafe-no-fsync"))
    programs.append(start(
        "kube-apiserver",
        f"--etcd-servers=http://127.0.0.1:2379 --service-account-key-file={WORK}/sa.key --service-account-issuer=https://kubernetes "
        f"--service-account-signing-key-file={WORK}/sa.key --service-cluster-ip-range=10.96.0.0/16 --cert-dir={WORK}/certs "
        f"--authorization-mode=AlwaysAllow --bind-address=127.0.0.1 --advertise-address=192.0.2.1 --endpoint-reconciler-type=none "
        f"--token-auth-file={WORK}/tokens --disable-admission-plugins=ServiceAccount",
    ))  # fmt: skip
    for _ in range(120):
        time.sleep(1)
        try:
            api("GET", "api/v1/namespaces/kube-node-lease")
            break
        except urllib.error.URLError:
            continue
    own = f"--kubeconfig={WORK}/kubeconfig --bind-address=127.0.0.1 --leader-elect=false"
    programs.append(start("kube-controller-manager", f"{own} --cert-dir={WORK}/kcm"))
    programs.append(start("kube-scheduler", f"{own} --cert-dir={WORK}/scheduler"))
    for node in NODES:
        start_thread(kubelet, node)
    watch(PODS, on_pod)
    watch("api/v1/nodes", on_node)
    watch("apis/discovery.k8s.io/v1/namespaces/default/endpointslices", on_endpoint_slice)
    time.sleep(40)
    together = [node for node, zone in NODES.items() if zone == "d"]
    for node in (*SINGLE_FAILURES, *together):
        create_pods(node)
    time.sleep(20)
    for node in SINGLE_FAILURES:
        silent[node] = time.time()
        time.sleep(random.uniform(15, 25))
    silent.update(dict.fromkeys(together, time.time()))
    time.sleep(450)
    rows = csv.writer(sys.stdout, lineterminator="\n")
    rows.writerow(["fault", "node", "since_renewal", *COLUMNS])
    for node, at in silent.items():
        times = (f"{seen[node, one]:.2f}" if (node, one) in seen else "" for one in COLUMNS)
        rows.writerow(["node" if node in SINGLE_FAILURES else "zone", node, f"{at - renewed[node]:.2f}", *times])


started: list[subprocess.Popen] = []
try:
    measure(started)
finally:
    for one in started:
        one.kill()
