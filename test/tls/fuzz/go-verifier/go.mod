module keelson.invalid/go-verifier

go 1.27.0
