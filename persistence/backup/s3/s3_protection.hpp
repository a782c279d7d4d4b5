#pragma once
/// Some services accept the headers of Object Lock and server-side encryption, and ignore them.

#include "persistence/backup/s3/s3_client.hpp"

namespace troupe::backup {

/// Uploads `protection-test.txt` as it would a backup, and asks how that file is stored. Does not throw.
protection_verdict test_s3_protection(s3_client&, const s3_options&);

}  // namespace troupe::backup
