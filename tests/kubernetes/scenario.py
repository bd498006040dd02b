"""What run.py does on the node. `follow` runs a block of the manual, with only its placeholders and names filled in."""

import json
import pathlib
import subprocess
import sys
import urllib.parse

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.lib.harness import ROOT, Failure, check, step, until
from tests.lib.manual import manual
from tests.lib.wrapped import preimage_name
from tests.kubernetes.release import CHART, Release, is_ready
from tests.kubernetes.traffic import Traffic, ask, wait_final

MEMBERS = ["acme", "bolt", "corp", "dune"]
PAY_PODS = 5  # three observers, the sequencer and the rollup node
PAGE = b"a page that the guest reveals"
CLIENT_KEY = pathlib.Path("operator.key").resolve()
PUBLIC_KEY = CLIENT_KEY.with_suffix(".public")


def url_of(release):
    return f"http://{release.name}-observer.{release.name}.svc:64000"


def replicas_of(release):
    pods = release.get("pods")
    return [f"http://{pod['status']['podIP']}:64000" for name, pod in pods.items() if "observer" in name]


def share_committee(source, release):
    source.run(f"cp committee.json* {release.directory}")


def join(member):
    """The first member creates the client key, which all of them admit."""
    if not PUBLIC_KEY.exists():
        member.run(f"dsn keygen --output {CLIENT_KEY} >{PUBLIC_KEY}")
    member.run(member.fill(manual("dsn committee join")).replace("KEY", PUBLIC_KEY.read_text().strip()))


def install_members():
    members = [Release(name) for name in MEMBERS]
    for member in members:
        join(member)
    members[0].run("dsn committee propose " + " ".join(f"../{name}/{name}/member.json" for name in MEMBERS))
    for member in members[1:]:
        share_committee(members[0], member)
    for member in members:
        check("WARNING" not in (said := member.follow("helm install acme")), said)
    for member in members:
        member.settle()
    status = f"dsn status --committee committee.json --client-key {CLIENT_KEY}"
    members[0].wait(lambda: members[0].attempt(status).returncode == 0, "dsn status")
    step("four members are ready, and dsn status reaches them")
    return members


def prepare_services(name, member):
    release = Release(name)
    share_committee(member, release)
    (release.directory / "rollup.yaml").write_text(release.fill(manual("rollupNode:")))
    release.run("kubectl create configmap committee --from-file committee.json")
    release.run(f"cp {CLIENT_KEY} operator.key")
    release.follow("client-key=operator.key")
    return release


def lose_pods(members, pay, traffic):
    members[0].kill("acme-0", "node")
    members[0].settle()
    members[1].run("kubectl delete pod bolt-0")
    pay.kill("pay-observer-0", "observer")
    pay.run("kubectl delete pod pay-observer-1 pay-sequencer-0 pay-rollup-0")
    members[1].settle()
    pay.settle(PAY_PODS)
    traffic.flows()
    step("killed and deleted pods have returned")


def replace_volume(member):
    member.run(member.fill("kubectl delete pvc/data-acme-0 pod/acme-0"))
    member.wait(lambda: "No store" in member.attempt(member.fill("kubectl logs acme-0 -c store")).stdout, "it asks")
    member.run(member.fill("kubectl exec acme-0 -c store -- touch /data/rejoin"))
    member.settle()
    step("a member has rejoined on a new volume")


def submit_motion(member):
    """`submit` refuses until every node is ready for the change."""
    said = []

    def is_accepted():
        said[:] = [member.attempt("dsn committee submit --committee committee.json motion")]
        return said[0].returncode == 0

    until(is_accepted, 150, lambda: f"the handover: {said}")


def replace_keys(member):
    member.run(
        member.fill("""
        dsn committee rekey --committee committee.json --offline-key acme.offline-key --dir acme --output motion
        kubectl create secret generic acme-keys $(printf -- '--from-file %s ' acme/key* acme/network-key*) \
            --dry-run=client -o yaml | kubectl replace -f -""")
    )
    submit_motion(member)
    member.run(f"kubectl delete pod {member.name}-0")
    member.settle()
    step("a member runs with keys that were added to its Secret")


def switch_autoscaling(pay, traffic):
    pods = pay.uids("pods")
    pay.follow("autoscaling.enabled=true")
    pay.settle(PAY_PODS + 1)
    check(pods.items() <= pay.uids("pods").items(), "turning autoscaling on has replaced a pod")
    claims = pay.uids("pvc")
    pay.follow("autoscaling.enabled=false")
    pay.settle(PAY_PODS)
    traffic.flows()
    pay.follow("autoscaling.enabled=true")
    pay.settle(PAY_PODS + 1)
    check(pay.uids("pvc") == claims, f"scaling down has deleted a volume of {claims}")
    said = pay.run("kubectl logs pay-observer-3 -c snapshot")
    check("has an archive already" in said, f"replica 3 has not returned to its archive: {said}")
    step("autoscaling was turned on, off and on")


def upgrade_all(members, pay, traffic):
    for release, count in [*((member, 1) for member in members), (pay, PAY_PODS + 1)]:
        before = release.uids("pods")
        release.upgrade("--set podAnnotations.upgraded=once")
        release.settle(count)
        check(not before.items() & release.uids("pods").items(), f"{release.name}: the upgrade has left a pod")
        traffic.flows()
    step("every release is upgraded")


def run_pay(members):
    pay = prepare_services("pay", members[0])
    pay.follow("rollupNode.kind=local")
    pay.settle(PAY_PODS)
    traffic = Traffic(url_of(pay))
    wait_final(url_of(pay), traffic.flows())
    step("the manual's commands give a final transaction")

    replace_volume(members[2])
    claims = [(release, release.uids("pvc")) for release in [*members, pay]]
    lose_pods(members, pay, traffic)
    replace_keys(members[0])
    switch_autoscaling(pay, traffic)
    upgrade_all(members, pay, traffic)
    statuses = traffic.audit(replicas_of(pay))
    for release, before in claims:
        check(before.items() <= release.uids("pvc").items(), f"a volume of {before} was deleted")
    step(f"no volume is deleted, and each transaction is ordered once; submissions by status: {statuses}")
    return pay


def admit_member(members):
    """The same handover adds namespace 1."""
    cato = Release("cato")
    join(cato)
    share_committee(members[0], cato)
    install = manual("helm install acme").replace("--set image", "--set member=member.json,image")
    files = "committee.json --from-file committee.json.handovers --from-file acme/member.json"
    cato.run(cato.fill(install.replace("committee.json", files)))
    members[0].run("""
        export DSN_COMMITTEE=committee.json
        rm motion
        dsn committee next --add ../cato/cato/member.json --namespaces 2 --output motion
        for name in acme bolt corp; do dsn committee sign motion --offline-key ../$name/$name.offline-key; done""")
    submit_motion(members[0])
    cato.settle()
    step("a fifth member is admitted")
    return cato


def claim_pages(release):
    """The claim `pages` gets PAGE, and the files of the release's folder of that name."""
    (folder := pathlib.Path("/var/lib/volumes/pages")).mkdir()
    (folder / preimage_name(PAGE)).write_bytes(PAGE)
    spec = {"storageClassName": "", "accessModes": ["ReadOnlyMany"]}
    volume = spec | {"capacity": {"storage": "1Gi"}, "hostPath": {"path": str(folder)}}
    claim = spec | {"resources": {"requests": {"storage": "1Gi"}}, "volumeName": "pages"}
    for kind, item in ("PersistentVolume", volume), ("PersistentVolumeClaim", claim):
        text = json.dumps({"apiVersion": "v1", "kind": kind, "metadata": {"name": "pages"}, "spec": item})
        release.run(f"echo '{text}' | kubectl create -f -")
    release.run(f"cp pages/00* {folder}")


def reveal_page(shop):
    """The sequencer and the rollup node both need the page for a final result."""
    state = f"{url_of(shop)}/v1/state?path=/revealed&final=true"
    command = b"r" + bytes.fromhex(preimage_name(PAGE))
    shop.wait(lambda: ask(f"{url_of(shop)}/v1/transactions", command)[0] == 200, "a submission succeeds")
    shop.wait(lambda: ask(state)[1].get("value") == PAGE.hex(), "the guest has revealed the page")
    step("a wrapped guest gets its own kernel and a page from the claim")


def repair_observers(member):
    """A second rollup, wrapped and in mode reveal, whose observers first lack the client key."""
    shop = prepare_services("shop", member)
    shop.run("""
        dsn kernel wrap ../../guest.wasm --no-pace
        dsn kernel pack --kernel wrapped.wasm --committee committee.json --namespace 1 --mode reveal \
            --output packed.wasm --installer pages""")
    claim_pages(shop)
    shop.run(f"""
        kubectl create configmap kernel --from-file kernel.wasm=pages/installer.wasm
        helm install shop {CHART} -f rollup.yaml --set rollupNode.kind=local,rollupNode.kernelConfigMap=kernel \
            --set rollupNamespace=1,feeder.enabled=true,observer.replicas=2,rollupNode.preimagesClaim=pages \
            --set-json 'observer.extraArgs=["--client-key="]'""")
    readiness = "curl -s --max-time 10 http://shop-observer-first.shop.svc:64000/readyz"
    shop.wait(lambda: "the archive is empty" in shop.attempt(readiness).stdout, "replica 0 runs without a member")
    check(not any(is_ready(pod) for name, pod in shop.get("pods").items() if "observer" in name), "one is ready")
    shop.upgrade("--set-json 'observer.extraArgs=[]'")
    shop.settle(4)
    traffic = Traffic(url_of(shop), size=10000)
    traffic.audit(replicas_of(shop))
    step("helm upgrade has repaired observers that were never ready, and a transaction is final in mode reveal")
    return shop


def targets_of(name, replicas, chain=None):
    """Job, instance and chain of a release's observers and sequencer."""
    observers = {("dsn-observer", f"{name}/{name}-observer-{n}/observer", chain) for n in range(replicas)}
    return observers | {("dsn-sequencer", f"{name}/{name}-sequencer-0/sequencer", chain)}


def check_discovery(members, services):
    expected = services | {("dsn-node", f"{name}/{name}-0/node", None) for name in members}

    def query(expression):
        answer = ask(f"http://127.0.0.1:9090/api/v1/query?query={urllib.parse.quote(expression)}")[1]
        series = [item["metric"] for item in answer.get("data", {}).get("result", [])]
        return {(labels["job"], labels["instance"], labels.get("chain")) for labels in series}

    with open("/var/log/prometheus.log", "w", encoding="utf-8") as log:
        prometheus = subprocess.Popen(["prometheus", f"--config.file={ROOT}/monitoring/kubernetes.yml"], stderr=log)
    up = 'up{network="dsn"} == 1'
    until(lambda: query(up) == expected, 60, lambda: f"Prometheus' targets differ in {query(up) ^ expected}")
    check(query("up") == expected, f"more targets: {query('up') - expected}")
    prometheus.terminate()
    step(f"Prometheus finds {len(expected)} programs")


def apply_template(shop):
    """As a GitOps tool does it, for which `lookup` finds nothing."""
    claims = shop.uids("pvc")
    generation = shop.get("statefulsets")["shop-observer"]["metadata"]["generation"]
    shop.run(f"""
        helm get values shop -o yaml >values.yaml
        helm template shop {CHART} -f values.yaml --set observer.autoscaling.enabled=true |
            kubectl apply --server-side --field-manager helm -f -""")
    shop.wait(
        lambda: shop.get("statefulsets")["shop-observer"]["metadata"]["generation"] >= generation + 2,
        "the replicas drop to one, and the autoscaler restores them",
    )
    shop.settle(4)
    check(shop.uids("pvc") == claims, f"helm template has deleted a volume of {claims}")
    step("autoscaling by helm template deletes no volume")


def admit_client(member):
    pods = member.uids("pods")
    member.run(member.fill('dsn committee admit --dir acme late "$(dsn keygen --output late.key)"'))
    member.upgrade(member.fill("--set-file admitted=acme/admitted"))
    submit = "dsn submit --committee committee.json --client-key late.key --text hello"
    member.wait(lambda: member.attempt(submit).returncode == 0, submit)
    check(member.uids("pods") == pods, "admitting a client has replaced the pod")
    step("a running member admits another key")


def serve_tls(member):
    member.run("""
        openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=cato-clients.cato.svc -keyout tls.key -out tls.crt
        kubectl create secret tls tls --cert tls.crt --key tls.key
        umask 077 && openssl rand -hex 16 >token && echo "user $(cat token) submit" >tokens
        kubectl create secret generic cato-keys --from-file cato/key --from-file cato/network-key \
            --from-file tokens --dry-run=client -o yaml | kubectl replace -f -""")
    member.upgrade("--set proxy.tlsSecret=tls --set 'extraArgs={--accepted-tokens,/keys/tokens}'")
    member.settle()
    submit = ("dsn submit --transactions-url https://cato-clients.cato.svc:64012 --tls-ca tls.crt --token-file token "
              "--text hello")
    member.wait(lambda: member.attempt(submit).returncode == 0, submit)
    step("a member also takes a token, with a certificate of its own")


def keep_history(members, shop):
    """While no member runs, no replica is ready."""
    for member in members:
        member.run(f"helm uninstall {member.name} --wait")
    shop.run("kubectl delete pvc/data-shop-observer-1 pod/shop-observer-1")
    shop.wait(
        lambda: "Replica 0 has pre-blocks" in shop.attempt("kubectl logs shop-observer-1 -c snapshot").stdout,
        "replica 1 waits for a snapshot",
    )
    step("a new replica does not start without the history of replica 0")


def scenario():
    members = install_members()
    run_pay(members)
    members.append(admit_member(members))
    shop = repair_observers(members[0])
    reveal_page(shop)
    feeder = "dsn-feeder", "shop/shop-rollup-0/feeder", "1"
    check_discovery([*MEMBERS, "cato"], {*targets_of("pay", 4), *targets_of("shop", 2, "1"), feeder})
    apply_template(shop)
    admit_client(members[1])
    serve_tls(members[-1])
    keep_history(members, shop)


def main(test):
    try:
        test()
    except Failure as failure:
        subprocess.run("kubectl get events --all-namespaces >/var/log/events.log", shell=True, check=False)
        sys.exit(f"FAILED  {failure.report()}")


if __name__ == "__main__":
    main(scenario)
