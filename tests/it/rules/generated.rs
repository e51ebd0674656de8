//! Random expressions, most of them well-formed, which a fuzzer of bytes rarely finds. None may end
//! the process.

use quorate::internal::testing::one_in;
use rand::rngs::ChaCha8Rng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use serde_json::json;

use super::build;
use crate::corpora::entries;

/// The forms of each type. A capital letter stands for an expression of that type: bool, int,
/// double, string, list of members, member, and `X` for any.
const FORMS: [(char, &str); 6] = [
    (
        'B',
        "true; false; (B && B); (B || B); !(B); (B ? B : B); (I < D); (S == S); (X == null); \
         (X != X); (S in [S, S]); (S in node.labels); L.all(m, B); L.exists(m, B); \
         L.exists_one(m, B); S.contains(S); S.matches('^a+(b|[0-9])*'); has(M.labels.a); \
         M.?role.hasValue(); constants.table.all(k, k > S); (optional.of(X) == optional.none())",
    ),
    (
        'I',
        "0; 7; 9223372036854775807; -9223372036854775808; (I + I); (I - I); (I * I); (I / I); \
         (I % I); -(I); size(S); L.size(); int(D); int(S); [I, I][I]; [[I], []][I][I]; \
         {S: I, S: I}[S]; (B ? I : null); [I][?I].orValue(I); size([X] + [X]); size(L.map(m, X))",
    ),
    (
        'D',
        "0.5; 1e308; -0.0; (D + D); (D * D); (D / D); -(D); double(I); double(S); \
         M.requests.cpu; M.requests[S]; constants.table[S][I]",
    ),
    (
        'S',
        "'a'; ''; 'disk'; '-9'; 'é'; node.name; M.name; M.role; M.database; M.namespace; (S + S); \
         string(X); node.labels[S]; M.namespaceLabels[?S].orValue(S); (B ? S : null); \
         primary.?node.name.value(); node.labels[?S].or(optional.of(S)).value()",
    ),
    ('L', "siblings; []; (L + L); L.filter(m, B); L.map(m, m); L.map(m, B, M); [M, null]"),
    ('M', "primary; siblings[0]; L[I]; (B ? M : M); siblings[size(node.members)]"),
];

fn expression(type_: char, depth: u32, chance: &mut ChaCha8Rng) -> String {
    let is_any = type_ == 'X' || chance.random_bool(0.005);
    let found = FORMS.iter().find(|(own, _)| *own == type_).filter(|_| !is_any);
    let forms = found.unwrap_or_else(|| FORMS.choose(chance).unwrap()).1.split("; ");
    // A letter within a word, as in `hasValue`, is no hole.
    let is_hole = |form: &str, at: usize, letter: char| {
        "BIDSLMX".contains(letter) && !form[..at].ends_with(|it: char| it.is_ascii_lowercase())
    };
    let is_leaf = |form: &&str| !form.char_indices().any(|(at, it)| is_hole(form, at, it));
    let forms = Vec::from_iter(forms.filter(|form| depth > 0 || is_leaf(form)));
    let form = forms.choose(chance).unwrap();
    let pieces = form.char_indices().map(|(at, letter)| match is_hole(form, at, letter) {
        true => expression(letter, depth - 1, chance),
        false => letter.to_string(),
    });
    pieces.collect()
}

/// Returns how many of the expressions were accepted.
fn play(seeds: std::ops::Range<u64>) -> usize {
    let accepted = seeds.filter(|seed| {
        let chance = &mut ChaCha8Rng::seed_from_u64(*seed);
        let (list, type_) =
            *[("filters", 'B'), ("scores", 'I'), ("scores", 'D')].choose(chance).unwrap();
        let expression = expression(type_, chance.random_range(1..6), chance);
        let rule = json!({"name": "r", "expression": expression});
        let args = json!({"constants": {"table": {"a": [1, 2.5]}}, list: [rule]});
        let run = std::panic::catch_unwind(|| entries::rules(args.to_string().as_bytes()));
        assert!(run.is_ok(), "{expression}");
        build(&args).is_ok()
    });
    accepted.count()
}

#[test]
fn a_few_random_expressions_run() {
    assert!(play(0..40) > 10);
}

#[test]
#[ignore = "needs many seeds"]
fn no_random_expression_ends_the_process() {
    let count = one_in(23).share(20_000);
    let accepted = play(0..count as u64);
    assert!(accepted > count / 2, "{accepted}");
}

#[test]
fn the_deepest_expressions_overflow_no_stack() {
    let chains = ["+1", ".a", "[0]", "?1:1", "||true", ".size()", "==1", ".map(a,a)"];
    let chains = chains.map(|link| format!("1{}", link.repeat(2040 / link.len())));
    let nests = ["(", "[", "{'a':", "!", "-", "int(", "!(", "[1].all(a,", "true?1:"];
    let nests = nests.map(|open| format!("{}1", open.repeat(2040 / open.len())));
    let closed = [10, 22, 1000].map(|depth| format!("{}1{}", "[".repeat(depth), "]".repeat(depth)));
    for expression in chains.into_iter().chain(nests).chain(closed) {
        let args = json!({"filters": [{"name": "r", "expression": expression}]});
        assert!(build(&args).is_err(), "{expression}");
    }

    for (open, close) in [("", "+1"), ("int(", ")"), ("[1].map(a,", ")[0]"), ("true?1:", "")] {
        let nested = |depth| {
            let expression = format!("{}1{}", open.repeat(depth), close.repeat(depth));
            json!({"scores": [{"name": "r", "expression": expression}]})
        };
        let deepest = (1..).map(nested).take_while(|args| build(args).is_ok()).last();
        entries::rules(deepest.unwrap().to_string().as_bytes());
    }
}
