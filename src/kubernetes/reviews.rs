//! Asks the API server who a user is and what the user may do.

use http::Method;
use kube::{Client, Error};
use serde_json::{Value, json};

use super::requests::{self, JSON};
use super::untyped::ask_json;

const TOKEN_REVIEWS: &str = "/apis/authentication.k8s.io/v1/tokenreviews";
const ACCESS_REVIEWS: &str = "/apis/authorization.k8s.io/v1/subjectaccessreviews";
const SELF_ACCESS_REVIEWS: &str = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews";

/// The `UserInfo` of a token; none if the token is not valid.
pub(super) async fn user_of(client: &Client, token: &str) -> Result<Option<Value>, Error> {
    let status = review(client, TOKEN_REVIEWS, json!({"token": token})).await?;
    let is_valid = status["authenticated"] == true && status["user"].is_object();
    Ok(is_valid.then(|| status["user"].clone()))
}

/// Whether a user may do what the `SubjectAccessReviewSpec` describes.
pub(super) async fn user_may(client: &Client, spec: Value) -> Result<bool, Error> {
    Ok(review(client, ACCESS_REVIEWS, spec).await?["allowed"] == true)
}

/// Whether this process may do what the `ResourceAttributes` describe.
pub(super) async fn we_may(client: &Client, attributes: Value) -> Result<bool, Error> {
    let spec = json!({"resourceAttributes": attributes});
    Ok(review(client, SELF_ACCESS_REVIEWS, spec).await?["allowed"] == true)
}

/// Creates a review and returns its status.
async fn review(client: &Client, path: &str, spec: Value) -> Result<Value, Error> {
    let request = requests::write(Method::POST, path, JSON, &json!({"spec": spec}));
    Ok(ask_json(client, request).await?["status"].clone())
}
