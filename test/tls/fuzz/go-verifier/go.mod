module keelson.invalid/go-verifier

go 1.26.0
