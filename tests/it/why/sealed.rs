//! `why` reads the labels by which Vault and OpenBao say that they are sealed.

use serde_json::json;

use crate::command::Dump;

const WHY: &str = "why keys/safe-vault-0";

#[test]
fn a_sealed_server_is_called_sealed() {
    let mut dump = Dump::of("reports/vault-sealed");
    dump.ask("why").says("the server is sealed").says("unseal it");

    let labels = &mut dump.get("Pod", "safe-vault-0")["metadata"]["labels"];
    labels["vault-sealed"] = json!("false");
    dump.ask(WHY).omits("sealed");

    let labels = &mut dump.get("Pod", "safe-vault-0")["metadata"]["labels"];
    labels["openbao-sealed"] = json!("true");
    labels["openbao-initialized"] = json!("false");
    dump.ask(WHY).says("is sealed (openbao-sealed=true), and not initialized");
}

#[test]
fn a_probe_does_not_hide_the_seal_but_a_crash_outdates_its_label() {
    let mut dump = Dump::of("reports/vault-sealed");
    dump.get("Pod", "safe-vault-0")["status"]["conditions"] =
        json!([{"type": "Ready", "status": "True"}]);
    dump.ask(WHY).says("counts as ready, but the server is sealed");

    dump.make_unready("Pod", "safe-vault-0");
    dump.get("Pod", "safe-vault-0")["status"]["containerStatuses"][0]["state"] =
        json!({"waiting": {"reason": "CrashLoopBackOff"}});
    dump.ask(WHY).says("CrashLoopBackOff").omits("sealed");
}
